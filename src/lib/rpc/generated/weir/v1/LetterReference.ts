// Original file: src/proto/weir/v1/internal/replica.proto

import type { Long } from '@grpc/proto-loader';

export interface LetterReference {
  'offset'?: (number | string | Long);
  'letterTopicId'?: (string);
  'letterPartition'?: (number);
  'letterOffset'?: (number | string | Long);
}

export interface LetterReference__Output {
  'offset': (number);
  'letterTopicId': (string);
  'letterPartition': (number);
  'letterOffset': (number);
}
