// Original file: src/proto/weir/v1/schemas.proto

import type { SchemaRejection as _weir_v1_SchemaRejection, SchemaRejection__Output as _weir_v1_SchemaRejection__Output } from '../../weir/v1/SchemaRejection.ts';

export interface SchemaModeResponse {
  'error'?: (_weir_v1_SchemaRejection | null);
  'mode'?: (string);
}

export interface SchemaModeResponse__Output {
  'error': (_weir_v1_SchemaRejection__Output | null);
  'mode': (string);
}
