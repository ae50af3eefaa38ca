// Original file: src/proto/weir/v1/schemas.proto

import type { SchemaReference as _weir_v1_SchemaReference, SchemaReference__Output as _weir_v1_SchemaReference__Output } from '../../weir/v1/SchemaReference.ts';

export interface SchemaDefinition {
  'type'?: (string);
  'text'?: (string);
  'references'?: (_weir_v1_SchemaReference)[];
  'metadata'?: (string);
  'ruleSet'?: (string);
  'guid'?: (string);
  '_metadata'?: "metadata";
  '_ruleSet'?: "ruleSet";
  '_guid'?: "guid";
}

export interface SchemaDefinition__Output {
  'type': (string);
  'text': (string);
  'references': (_weir_v1_SchemaReference__Output)[];
  'metadata'?: (string);
  'ruleSet'?: (string);
  'guid'?: (string);
  '_metadata'?: "metadata";
  '_ruleSet'?: "ruleSet";
  '_guid'?: "guid";
}
