// Original file: src/proto/weir/v1/schemas.proto

import type { SchemaRejection as _weir_v1_SchemaRejection, SchemaRejection__Output as _weir_v1_SchemaRejection__Output } from '../../weir/v1/SchemaRejection.ts';
import type { SchemaVersion as _weir_v1_SchemaVersion, SchemaVersion__Output as _weir_v1_SchemaVersion__Output } from '../../weir/v1/SchemaVersion.ts';

export interface SchemaVersionResponse {
  'error'?: (_weir_v1_SchemaRejection | null);
  'version'?: (_weir_v1_SchemaVersion | null);
}

export interface SchemaVersionResponse__Output {
  'error': (_weir_v1_SchemaRejection__Output | null);
  'version': (_weir_v1_SchemaVersion__Output | null);
}
