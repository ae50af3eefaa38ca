// Original file: src/proto/weir/v1/internal/replica.proto

import type { TransactionPart as _weir_v1_TransactionPart, TransactionPart__Output as _weir_v1_TransactionPart__Output } from '../../weir/v1/TransactionPart.ts';
import type { Long } from '@grpc/proto-loader';

export interface CopyReport {
  'logEndOffset'?: (number | string | Long);
  'highWatermark'?: (number | string | Long);
  'commits'?: (_weir_v1_TransactionPart)[];
  'lacksCommits'?: (boolean);
  'open'?: (_weir_v1_TransactionPart)[];
}

export interface CopyReport__Output {
  'logEndOffset': (number);
  'highWatermark': (number);
  'commits': (_weir_v1_TransactionPart__Output)[];
  'lacksCommits': (boolean);
  'open': (_weir_v1_TransactionPart__Output)[];
}
