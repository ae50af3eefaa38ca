// Original file: src/proto/weir/v1/internal/replica.proto

import type { LinkedPartitions as _weir_v1_LinkedPartitions, LinkedPartitions__Output as _weir_v1_LinkedPartitions__Output } from '../../weir/v1/LinkedPartitions.ts';

export interface LogChange {
  'isUnchanged'?: (boolean);
  'lacksMarkers'?: (boolean);
  'hasAllCommits'?: (boolean);
  'commits'?: (_weir_v1_LinkedPartitions)[];
}

export interface LogChange__Output {
  'isUnchanged': (boolean);
  'lacksMarkers': (boolean);
  'hasAllCommits': (boolean);
  'commits': (_weir_v1_LinkedPartitions__Output)[];
}
