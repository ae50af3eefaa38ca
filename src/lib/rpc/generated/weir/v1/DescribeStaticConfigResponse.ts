// Original file: src/proto/weir/v1/data.proto

import type { ConfigEntry as _weir_v1_ConfigEntry, ConfigEntry__Output as _weir_v1_ConfigEntry__Output } from '../../weir/v1/ConfigEntry.ts';

export interface DescribeStaticConfigResponse {
  'configs'?: (_weir_v1_ConfigEntry)[];
}

export interface DescribeStaticConfigResponse__Output {
  'configs': (_weir_v1_ConfigEntry__Output)[];
}
