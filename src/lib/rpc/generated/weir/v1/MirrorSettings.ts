// Original file: src/proto/weir/v1/mirrors.proto

import type { MirrorFilter as _weir_v1_MirrorFilter, MirrorFilter__Output as _weir_v1_MirrorFilter__Output } from '../../weir/v1/MirrorFilter.ts';
import type { Long } from '@grpc/proto-loader';

export interface MirrorSettings {
  'topics'?: (_weir_v1_MirrorFilter | null);
  'groups'?: (_weir_v1_MirrorFilter | null);
  'copyAcls'?: (boolean);
  'bytesPerSecond'?: (number | string | Long);
  'replicationFactor'?: (number);
}

export interface MirrorSettings__Output {
  'topics': (_weir_v1_MirrorFilter__Output | null);
  'groups': (_weir_v1_MirrorFilter__Output | null);
  'copyAcls': (boolean);
  'bytesPerSecond': (number);
  'replicationFactor': (number);
}
