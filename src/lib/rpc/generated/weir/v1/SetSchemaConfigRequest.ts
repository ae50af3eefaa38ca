// Original file: src/proto/weir/v1/schemas.proto

import type { SchemaConfig as _weir_v1_SchemaConfig, SchemaConfig__Output as _weir_v1_SchemaConfig__Output } from '../../weir/v1/SchemaConfig.ts';

export interface SetSchemaConfigRequest {
  'subject'?: (string);
  'config'?: (_weir_v1_SchemaConfig | null);
  'clear'?: (string)[];
  '_subject'?: "subject";
}

export interface SetSchemaConfigRequest__Output {
  'subject'?: (string);
  'config': (_weir_v1_SchemaConfig__Output | null);
  'clear': (string)[];
  '_subject'?: "subject";
}
