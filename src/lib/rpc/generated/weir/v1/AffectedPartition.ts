// Original file: src/proto/weir/v1/admin.proto


export interface AffectedPartition {
  'topic'?: (string);
  'partition'?: (number);
}

export interface AffectedPartition__Output {
  'topic': (string);
  'partition': (number);
}
