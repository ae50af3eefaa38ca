// Original file: src/proto/weir/v1/schemas.proto

import type { SchemaDefinition as _weir_v1_SchemaDefinition, SchemaDefinition__Output as _weir_v1_SchemaDefinition__Output } from '../../weir/v1/SchemaDefinition.ts';

export interface LookupSchemaRequest {
  'subject'?: (string);
  'schema'?: (_weir_v1_SchemaDefinition | null);
  'normalize'?: (boolean);
  'deleted'?: (boolean);
  'serialized'?: (boolean);
  'resolved'?: (boolean);
  'withRules'?: (boolean);
  '_resolved'?: "resolved";
  '_withRules'?: "withRules";
}

export interface LookupSchemaRequest__Output {
  'subject': (string);
  'schema': (_weir_v1_SchemaDefinition__Output | null);
  'normalize': (boolean);
  'deleted': (boolean);
  'serialized': (boolean);
  'resolved'?: (boolean);
  'withRules'?: (boolean);
  '_resolved'?: "resolved";
  '_withRules'?: "withRules";
}
