// Original file: src/proto/weir/v1/mirrors.proto

import type { MirrorProgress as _weir_v1_MirrorProgress, MirrorProgress__Output as _weir_v1_MirrorProgress__Output } from '../../weir/v1/MirrorProgress.ts';
import type { MirrorPartitionStatus as _weir_v1_MirrorPartitionStatus, MirrorPartitionStatus__Output as _weir_v1_MirrorPartitionStatus__Output } from '../../weir/v1/MirrorPartitionStatus.ts';

export interface MirrorTopicStatus {
  'name'?: (string);
  'state'?: (string);
  'code'?: (string);
  'reason'?: (string);
  'partitionCount'?: (number);
  'progress'?: (_weir_v1_MirrorProgress | null);
  'partitions'?: (_weir_v1_MirrorPartitionStatus)[];
}

export interface MirrorTopicStatus__Output {
  'name': (string);
  'state': (string);
  'code': (string);
  'reason': (string);
  'partitionCount': (number);
  'progress': (_weir_v1_MirrorProgress__Output | null);
  'partitions': (_weir_v1_MirrorPartitionStatus__Output)[];
}
