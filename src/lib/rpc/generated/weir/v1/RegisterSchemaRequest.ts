// Original file: src/proto/weir/v1/schemas.proto

import type { SchemaDefinition as _weir_v1_SchemaDefinition, SchemaDefinition__Output as _weir_v1_SchemaDefinition__Output } from '../../weir/v1/SchemaDefinition.ts';

export interface RegisterSchemaRequest {
  'subject'?: (string);
  'schema'?: (_weir_v1_SchemaDefinition | null);
  'normalize'?: (boolean);
  'id'?: (number);
  'version'?: (number);
  'verbatim'?: (boolean);
  'guid'?: (string);
  'withRules'?: (boolean);
  '_id'?: "id";
  '_verbatim'?: "verbatim";
  '_guid'?: "guid";
  '_withRules'?: "withRules";
}

export interface RegisterSchemaRequest__Output {
  'subject': (string);
  'schema': (_weir_v1_SchemaDefinition__Output | null);
  'normalize': (boolean);
  'id'?: (number);
  'version': (number);
  'verbatim'?: (boolean);
  'guid'?: (string);
  'withRules'?: (boolean);
  '_id'?: "id";
  '_verbatim'?: "verbatim";
  '_guid'?: "guid";
  '_withRules'?: "withRules";
}
