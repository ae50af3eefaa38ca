// Original file: src/proto/weir/v1/internal/replica.proto


export interface KnownEpochRequest {
  'topicId'?: (string);
  'partition'?: (number);
}

export interface KnownEpochRequest__Output {
  'topicId': (string);
  'partition': (number);
}
