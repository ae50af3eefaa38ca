// Original file: src/proto/weir/v1/admin.proto

import type { ConfigDescription as _weir_v1_ConfigDescription, ConfigDescription__Output as _weir_v1_ConfigDescription__Output } from '../../weir/v1/ConfigDescription.ts';
import type { Long } from '@grpc/proto-loader';

export interface DescribeConfigsResponse {
  'resources'?: (_weir_v1_ConfigDescription)[];
  'metadataOffset'?: (number | string | Long);
  '_metadataOffset'?: "metadataOffset";
}

export interface DescribeConfigsResponse__Output {
  'resources': (_weir_v1_ConfigDescription__Output)[];
  'metadataOffset'?: (number);
  '_metadataOffset'?: "metadataOffset";
}
