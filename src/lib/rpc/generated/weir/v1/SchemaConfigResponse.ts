// Original file: src/proto/weir/v1/schemas.proto

import type { SchemaRejection as _weir_v1_SchemaRejection, SchemaRejection__Output as _weir_v1_SchemaRejection__Output } from '../../weir/v1/SchemaRejection.ts';
import type { SchemaConfig as _weir_v1_SchemaConfig, SchemaConfig__Output as _weir_v1_SchemaConfig__Output } from '../../weir/v1/SchemaConfig.ts';

export interface SchemaConfigResponse {
  'error'?: (_weir_v1_SchemaRejection | null);
  'config'?: (_weir_v1_SchemaConfig | null);
}

export interface SchemaConfigResponse__Output {
  'error': (_weir_v1_SchemaRejection__Output | null);
  'config': (_weir_v1_SchemaConfig__Output | null);
}
