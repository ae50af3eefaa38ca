// Original file: src/proto/weir/v1/data.proto

import type { CompactionProgress as _weir_v1_CompactionProgress, CompactionProgress__Output as _weir_v1_CompactionProgress__Output } from '../../weir/v1/CompactionProgress.ts';
import type { Long } from '@grpc/proto-loader';

export interface ReplicaSize {
  'topic'?: (string);
  'partition'?: (number);
  'sizeBytes'?: (number | string | Long);
  'offsetLag'?: (number | string | Long);
  'compaction'?: (_weir_v1_CompactionProgress | null);
  'rejectsWrites'?: (boolean);
  '_rejectsWrites'?: "rejectsWrites";
}

export interface ReplicaSize__Output {
  'topic': (string);
  'partition': (number);
  'sizeBytes': (number);
  'offsetLag': (number);
  'compaction': (_weir_v1_CompactionProgress__Output | null);
  'rejectsWrites'?: (boolean);
  '_rejectsWrites'?: "rejectsWrites";
}
