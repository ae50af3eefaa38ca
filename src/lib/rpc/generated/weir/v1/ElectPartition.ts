// Original file: src/proto/weir/v1/admin.proto


export interface ElectPartition {
  'topic'?: (string);
  'partition'?: (number);
}

export interface ElectPartition__Output {
  'topic': (string);
  'partition': (number);
}
