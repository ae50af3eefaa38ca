// Original file: src/proto/weir/v1/node.proto

import type { Long } from '@grpc/proto-loader';

export interface FullTable {
  'table'?: (string);
  'entries'?: (number | string | Long);
  'ratio'?: (number | string);
  'limit'?: (string);
  'cause'?: (string);
}

export interface FullTable__Output {
  'table': (string);
  'entries': (number);
  'ratio': (number);
  'limit': (string);
  'cause': (string);
}
