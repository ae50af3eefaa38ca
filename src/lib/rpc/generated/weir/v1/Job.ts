// Original file: src/proto/weir/v1/queues.proto

import type { Header as _weir_v1_Header, Header__Output as _weir_v1_Header__Output } from '../../weir/v1/Header.ts';
import type { Long } from '@grpc/proto-loader';

export interface Job {
  'id'?: (number | string | Long);
  'topic'?: (string);
  'partition'?: (number);
  'offset'?: (number | string | Long);
  'timestamp'?: (number | string | Long);
  'key'?: (Buffer | Uint8Array | string);
  'value'?: (Buffer | Uint8Array | string);
  'headers'?: (_weir_v1_Header)[];
  'attempt'?: (number);
  'ordered'?: (boolean);
  'lockId'?: (number | string | Long);
  'lockedUntilMs'?: (number | string | Long);
  '_key'?: "key";
  '_value'?: "value";
  '_ordered'?: "ordered";
  '_lockId'?: "lockId";
  '_lockedUntilMs'?: "lockedUntilMs";
}

export interface Job__Output {
  'id': (number);
  'topic': (string);
  'partition': (number);
  'offset': (number);
  'timestamp': (number);
  'key'?: (Buffer);
  'value'?: (Buffer);
  'headers': (_weir_v1_Header__Output)[];
  'attempt': (number);
  'ordered'?: (boolean);
  'lockId'?: (number);
  'lockedUntilMs'?: (number);
  '_key'?: "key";
  '_value'?: "value";
  '_ordered'?: "ordered";
  '_lockId'?: "lockId";
  '_lockedUntilMs'?: "lockedUntilMs";
}
