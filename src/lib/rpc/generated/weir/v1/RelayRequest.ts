// Original file: src/proto/weir/v1/internal/replica.proto

import type { RelayedWorker as _weir_v1_RelayedWorker, RelayedWorker__Output as _weir_v1_RelayedWorker__Output } from '../../weir/v1/RelayedWorker.ts';
import type { RelayAssignment as _weir_v1_RelayAssignment, RelayAssignment__Output as _weir_v1_RelayAssignment__Output } from '../../weir/v1/RelayAssignment.ts';
import type { Settlement as _weir_v1_Settlement, Settlement__Output as _weir_v1_Settlement__Output } from '../../weir/v1/Settlement.ts';
import type { Long } from '@grpc/proto-loader';

export interface RelayRequest {
  'open'?: (_weir_v1_RelayedWorker | null);
  'assignment'?: (_weir_v1_RelayAssignment | null);
  'settle'?: (_weir_v1_Settlement)[];
  'slots'?: (number);
  'maxBytes'?: (number);
  'ping'?: (boolean);
  'isAlive'?: (boolean);
  'clockMs'?: (number | string | Long);
  'end'?: (string);
  'isBlameless'?: (boolean);
  'passes'?: (boolean);
  '_passes'?: "passes";
  '_clockMs'?: "clockMs";
  '_end'?: "end";
  '_isBlameless'?: "isBlameless";
}

export interface RelayRequest__Output {
  'open': (_weir_v1_RelayedWorker__Output | null);
  'assignment': (_weir_v1_RelayAssignment__Output | null);
  'settle': (_weir_v1_Settlement__Output)[];
  'slots': (number);
  'maxBytes': (number);
  'ping': (boolean);
  'isAlive': (boolean);
  'clockMs'?: (number);
  'end'?: (string);
  'isBlameless'?: (boolean);
  'passes'?: (boolean);
  '_passes'?: "passes";
  '_clockMs'?: "clockMs";
  '_end'?: "end";
  '_isBlameless'?: "isBlameless";
}
