// Original file: src/proto/weir/v1/admin.proto

import type { HistoryEntry as _weir_v1_HistoryEntry, HistoryEntry__Output as _weir_v1_HistoryEntry__Output } from '../../weir/v1/HistoryEntry.ts';
import type { Long } from '@grpc/proto-loader';

export interface ListHistoryResponse {
  'entries'?: (_weir_v1_HistoryEntry)[];
  'next'?: (number | string | Long);
  'completeSinceMs'?: (number | string | Long);
  '_next'?: "next";
  '_completeSinceMs'?: "completeSinceMs";
}

export interface ListHistoryResponse__Output {
  'entries': (_weir_v1_HistoryEntry__Output)[];
  'next'?: (number);
  'completeSinceMs'?: (number);
  '_next'?: "next";
  '_completeSinceMs'?: "completeSinceMs";
}
