// Original file: src/proto/weir/v1/mirrors.proto

import type { MirrorDifference as _weir_v1_MirrorDifference, MirrorDifference__Output as _weir_v1_MirrorDifference__Output } from '../../weir/v1/MirrorDifference.ts';
import type { Long } from '@grpc/proto-loader';

export interface VerifyMirrorResponse {
  'nextOffset'?: (number | string | Long);
  'endOffset'?: (number | string | Long);
  'records'?: (number | string | Long);
  'bytes'?: (number | string | Long);
  'compacted'?: (number | string | Long);
  'difference'?: (_weir_v1_MirrorDifference | null);
  'holeOffset'?: (number | string | Long);
  '_holeOffset'?: "holeOffset";
}

export interface VerifyMirrorResponse__Output {
  'nextOffset': (number);
  'endOffset': (number);
  'records': (number);
  'bytes': (number);
  'compacted': (number);
  'difference': (_weir_v1_MirrorDifference__Output | null);
  'holeOffset'?: (number);
  '_holeOffset'?: "holeOffset";
}
