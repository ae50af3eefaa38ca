// Original file: src/proto/weir/v1/admin.proto

import type { PlannedBroker as _weir_v1_PlannedBroker, PlannedBroker__Output as _weir_v1_PlannedBroker__Output } from '../../weir/v1/PlannedBroker.ts';
import type { PlannedMove as _weir_v1_PlannedMove, PlannedMove__Output as _weir_v1_PlannedMove__Output } from '../../weir/v1/PlannedMove.ts';
import type { Long } from '@grpc/proto-loader';

export interface MovePlan {
  'brokers'?: (_weir_v1_PlannedBroker)[];
  'moves'?: (_weir_v1_PlannedMove)[];
  'moveCount'?: (number);
  'copyBytes'?: (number | string | Long);
  'durationMs'?: (number | string | Long);
  'pendingMoves'?: (number);
  'skippedPartitions'?: (number);
  'imbalance'?: (string);
  'warnings'?: (string)[];
}

export interface MovePlan__Output {
  'brokers': (_weir_v1_PlannedBroker__Output)[];
  'moves': (_weir_v1_PlannedMove__Output)[];
  'moveCount': (number);
  'copyBytes': (number);
  'durationMs': (number);
  'pendingMoves': (number);
  'skippedPartitions': (number);
  'imbalance': (string);
  'warnings': (string)[];
}
