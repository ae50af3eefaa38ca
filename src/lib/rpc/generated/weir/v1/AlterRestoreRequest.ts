// Original file: src/proto/weir/v1/internal/link.proto

import type { BeginRestoreChange as _weir_v1_BeginRestoreChange, BeginRestoreChange__Output as _weir_v1_BeginRestoreChange__Output } from '../../weir/v1/BeginRestoreChange.ts';
import type { RestoreStep as _weir_v1_RestoreStep, RestoreStep__Output as _weir_v1_RestoreStep__Output } from '../../weir/v1/RestoreStep.ts';
import type { RestoreLossChange as _weir_v1_RestoreLossChange, RestoreLossChange__Output as _weir_v1_RestoreLossChange__Output } from '../../weir/v1/RestoreLossChange.ts';
import type { RestoreTopicChange as _weir_v1_RestoreTopicChange, RestoreTopicChange__Output as _weir_v1_RestoreTopicChange__Output } from '../../weir/v1/RestoreTopicChange.ts';
import type { DropBorrowedTierChange as _weir_v1_DropBorrowedTierChange, DropBorrowedTierChange__Output as _weir_v1_DropBorrowedTierChange__Output } from '../../weir/v1/DropBorrowedTierChange.ts';
import type { Long } from '@grpc/proto-loader';

export interface AlterRestoreRequest {
  'brokerId'?: (number);
  'brokerEpoch'?: (number | string | Long);
  'begin'?: (_weir_v1_BeginRestoreChange | null);
  'step'?: (_weir_v1_RestoreStep | null);
  'finish'?: (boolean);
  'loss'?: (_weir_v1_RestoreLossChange | null);
  'topic'?: (_weir_v1_RestoreTopicChange | null);
  'finishedTopicId'?: (string);
  'droppedTier'?: (_weir_v1_DropBorrowedTierChange | null);
  'change'?: "begin"|"step"|"finish"|"loss"|"topic"|"finishedTopicId"|"droppedTier";
}

export interface AlterRestoreRequest__Output {
  'brokerId': (number);
  'brokerEpoch': (number);
  'begin'?: (_weir_v1_BeginRestoreChange__Output | null);
  'step'?: (_weir_v1_RestoreStep__Output | null);
  'finish'?: (boolean);
  'loss'?: (_weir_v1_RestoreLossChange__Output | null);
  'topic'?: (_weir_v1_RestoreTopicChange__Output | null);
  'finishedTopicId'?: (string);
  'droppedTier'?: (_weir_v1_DropBorrowedTierChange__Output | null);
  'change'?: "begin"|"step"|"finish"|"loss"|"topic"|"finishedTopicId"|"droppedTier";
}
