// Original file: src/proto/weir/v1/queues.proto

import type { Header as _weir_v1_Header, Header__Output as _weir_v1_Header__Output } from '../../weir/v1/Header.ts';
import type { Long } from '@grpc/proto-loader';

export interface JobContent {
  'timestamp'?: (number | string | Long);
  'key'?: (Buffer | Uint8Array | string);
  'value'?: (Buffer | Uint8Array | string);
  'headers'?: (_weir_v1_Header)[];
  'keyBytes'?: (number);
  'valueBytes'?: (number);
  'headersTruncated'?: (boolean);
  '_key'?: "key";
  '_value'?: "value";
}

export interface JobContent__Output {
  'timestamp': (number);
  'key'?: (Buffer);
  'value'?: (Buffer);
  'headers': (_weir_v1_Header__Output)[];
  'keyBytes': (number);
  'valueBytes': (number);
  'headersTruncated': (boolean);
  '_key'?: "key";
  '_value'?: "value";
}
