// Original file: proto/replica.proto


export interface RelayPartition {
  'topic'?: (string);
  'topicId'?: (string);
  'partition'?: (number);
}

export interface RelayPartition__Output {
  'topic': (string);
  'topicId': (string);
  'partition': (number);
}
