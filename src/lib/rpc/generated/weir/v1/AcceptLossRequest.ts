// Original file: src/proto/weir/v1/data.proto

import type { Long } from '@grpc/proto-loader';

export interface AcceptLossRequest {
  'topic'?: (string);
  'partition'?: (number);
  'leaderEpoch'?: (number);
  'offset'?: (number | string | Long);
  'validateOnly'?: (boolean);
  '_leaderEpoch'?: "leaderEpoch";
}

export interface AcceptLossRequest__Output {
  'topic': (string);
  'partition': (number);
  'leaderEpoch'?: (number);
  'offset': (number);
  'validateOnly': (boolean);
  '_leaderEpoch'?: "leaderEpoch";
}
