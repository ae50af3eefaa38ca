// Original file: src/proto/weir/v1/internal/link.proto

import type { Status as _weir_v1_Status, Status__Output as _weir_v1_Status__Output } from '../../weir/v1/Status.ts';
import type { Long } from '@grpc/proto-loader';

export interface AlterMirrorResponse {
  'statuses'?: (_weir_v1_Status)[];
  'metadataOffset'?: (number | string | Long);
}

export interface AlterMirrorResponse__Output {
  'statuses': (_weir_v1_Status__Output)[];
  'metadataOffset': (number);
}
