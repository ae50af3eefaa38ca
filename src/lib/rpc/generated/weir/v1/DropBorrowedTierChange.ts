// Original file: src/proto/weir/v1/internal/link.proto


export interface DropBorrowedTierChange {
  'topicId'?: (string);
  'partition'?: (number);
  'leaderEpoch'?: (number);
}

export interface DropBorrowedTierChange__Output {
  'topicId': (string);
  'partition': (number);
  'leaderEpoch': (number);
}
