// Original file: src/proto/weir/v1/records.proto


export interface SubscribedPartition {
  'topic'?: (string);
  'partition'?: (number);
}

export interface SubscribedPartition__Output {
  'topic': (string);
  'partition': (number);
}
