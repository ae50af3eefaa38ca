// Original file: proto/replica.proto

import type { Long } from '@grpc/proto-loader';

export interface RequeuedShare {
  'group'?: (string);
  'topic'?: (string);
  'topicId'?: (string);
  'partition'?: (number);
  'offsets'?: (number | string | Long)[];
  'forgotten'?: (number | string | Long);
}

export interface RequeuedShare__Output {
  'group': (string);
  'topic': (string);
  'topicId': (string);
  'partition': (number);
  'offsets': (number)[];
  'forgotten': (number);
}
