// Original file: src/proto/weir/v1/internal/replica.proto

import type { Long } from '@grpc/proto-loader';

export interface InspectedShare {
  'group'?: (string);
  'topic'?: (string);
  'topicId'?: (string);
  'partition'?: (number);
  'startOffset'?: (number | string | Long);
  'resume'?: (boolean);
  'refresh'?: (boolean);
  'countBefore'?: (number | string | Long);
  'recordsLosses'?: (boolean);
  '_refresh'?: "refresh";
  '_countBefore'?: "countBefore";
  '_recordsLosses'?: "recordsLosses";
}

export interface InspectedShare__Output {
  'group': (string);
  'topic': (string);
  'topicId': (string);
  'partition': (number);
  'startOffset': (number);
  'resume': (boolean);
  'refresh'?: (boolean);
  'countBefore'?: (number);
  'recordsLosses'?: (boolean);
  '_refresh'?: "refresh";
  '_countBefore'?: "countBefore";
  '_recordsLosses'?: "recordsLosses";
}
