// Original file: src/proto/weir/v1/groups.proto

import type { Long } from '@grpc/proto-loader';

export interface CommittedOffset {
  'topic'?: (string);
  'partition'?: (number);
  'offset'?: (number | string | Long);
  'metadata'?: (string);
}

export interface CommittedOffset__Output {
  'topic': (string);
  'partition': (number);
  'offset': (number);
  'metadata': (string);
}
