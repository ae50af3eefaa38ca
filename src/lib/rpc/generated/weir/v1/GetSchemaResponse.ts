// Original file: src/proto/weir/v1/schemas.proto

import type { SchemaRejection as _weir_v1_SchemaRejection, SchemaRejection__Output as _weir_v1_SchemaRejection__Output } from '../../weir/v1/SchemaRejection.ts';
import type { SchemaDefinition as _weir_v1_SchemaDefinition, SchemaDefinition__Output as _weir_v1_SchemaDefinition__Output } from '../../weir/v1/SchemaDefinition.ts';

export interface GetSchemaResponse {
  'error'?: (_weir_v1_SchemaRejection | null);
  'schema'?: (_weir_v1_SchemaDefinition | null);
  'id'?: (number);
  '_id'?: "id";
}

export interface GetSchemaResponse__Output {
  'error': (_weir_v1_SchemaRejection__Output | null);
  'schema': (_weir_v1_SchemaDefinition__Output | null);
  'id'?: (number);
  '_id'?: "id";
}
