// Original file: src/proto/weir/v1/data.proto

import type { SegmentDescription as _weir_v1_SegmentDescription, SegmentDescription__Output as _weir_v1_SegmentDescription__Output } from '../../weir/v1/SegmentDescription.ts';
import type { CompactionProgress as _weir_v1_CompactionProgress, CompactionProgress__Output as _weir_v1_CompactionProgress__Output } from '../../weir/v1/CompactionProgress.ts';
import type { ReplicaTier as _weir_v1_ReplicaTier, ReplicaTier__Output as _weir_v1_ReplicaTier__Output } from '../../weir/v1/ReplicaTier.ts';
import type { CleanupHold as _weir_v1_CleanupHold, CleanupHold__Output as _weir_v1_CleanupHold__Output } from '../../weir/v1/CleanupHold.ts';
import type { Long } from '@grpc/proto-loader';

export interface ReplicaStorage {
  'sizeBytes'?: (number | string | Long);
  'segments'?: (number);
  'oldestSegment'?: (_weir_v1_SegmentDescription | null);
  'activeSegment'?: (_weir_v1_SegmentDescription | null);
  'deletableSegments'?: (number);
  'compaction'?: (_weir_v1_CompactionProgress | null);
  'cleanableOffset'?: (number | string | Long);
  'dirtyRatio'?: (number | string);
  'compactionDue'?: (boolean);
  'tier'?: (_weir_v1_ReplicaTier | null);
  'holds'?: (_weir_v1_CleanupHold)[];
  '_tier'?: "tier";
}

export interface ReplicaStorage__Output {
  'sizeBytes': (number);
  'segments': (number);
  'oldestSegment': (_weir_v1_SegmentDescription__Output | null);
  'activeSegment': (_weir_v1_SegmentDescription__Output | null);
  'deletableSegments': (number);
  'compaction': (_weir_v1_CompactionProgress__Output | null);
  'cleanableOffset': (number);
  'dirtyRatio': (number);
  'compactionDue': (boolean);
  'tier'?: (_weir_v1_ReplicaTier__Output | null);
  'holds': (_weir_v1_CleanupHold__Output)[];
  '_tier'?: "tier";
}
