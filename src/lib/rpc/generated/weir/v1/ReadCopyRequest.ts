// Original file: src/proto/weir/v1/internal/replica.proto

import type { Long } from '@grpc/proto-loader';

export interface ReadCopyRequest {
  'topicId'?: (string);
  'partition'?: (number);
  'offset'?: (number | string | Long);
  'endOffset'?: (number | string | Long);
  'leaderEpoch'?: (number);
  'minCleanedOffset'?: (number | string | Long);
  'maxPurgedOffset'?: (number | string | Long);
  '_maxPurgedOffset'?: "maxPurgedOffset";
}

export interface ReadCopyRequest__Output {
  'topicId': (string);
  'partition': (number);
  'offset': (number);
  'endOffset': (number);
  'leaderEpoch': (number);
  'minCleanedOffset': (number);
  'maxPurgedOffset'?: (number);
  '_maxPurgedOffset'?: "maxPurgedOffset";
}
