// Original file: src/proto/weir/v1/internal/link.proto


export interface FailedReplica {
  'topicId'?: (string);
  'partition'?: (number);
  'lost'?: (boolean);
}

export interface FailedReplica__Output {
  'topicId': (string);
  'partition': (number);
  'lost': (boolean);
}
