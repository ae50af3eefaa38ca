// Original file: src/proto/weir/v1/schemas.proto

import type { SchemaDefinition as _weir_v1_SchemaDefinition, SchemaDefinition__Output as _weir_v1_SchemaDefinition__Output } from '../../weir/v1/SchemaDefinition.ts';

export interface CheckSchemaRequest {
  'subject'?: (string);
  'schema'?: (_weir_v1_SchemaDefinition | null);
  'normalize'?: (boolean);
  'version'?: (number);
}

export interface CheckSchemaRequest__Output {
  'subject': (string);
  'schema': (_weir_v1_SchemaDefinition__Output | null);
  'normalize': (boolean);
  'version': (number);
}
