// Original file: src/proto/weir/v1/admin.proto


export interface PartitionMove {
  'topic'?: (string);
  'partition'?: (number);
  'replicas'?: (number)[];
}

export interface PartitionMove__Output {
  'topic': (string);
  'partition': (number);
  'replicas': (number)[];
}
