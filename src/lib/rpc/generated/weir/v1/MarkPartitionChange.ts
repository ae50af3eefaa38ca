// Original file: src/proto/weir/v1/internal/link.proto


export interface MarkPartitionChange {
  'topicId'?: (string);
  'partition'?: (number);
  'leaderEpoch'?: (number);
  'mark'?: (number);
}

export interface MarkPartitionChange__Output {
  'topicId': (string);
  'partition': (number);
  'leaderEpoch': (number);
  'mark': (number);
}
