// Original file: src/proto/weir/v1/schemas.proto

import type { SchemaDefinition as _weir_v1_SchemaDefinition, SchemaDefinition__Output as _weir_v1_SchemaDefinition__Output } from '../../weir/v1/SchemaDefinition.ts';
import type { Long } from '@grpc/proto-loader';

export interface SchemaVersion {
  'subject'?: (string);
  'version'?: (number);
  'id'?: (number);
  'schema'?: (_weir_v1_SchemaDefinition | null);
  'deleted'?: (boolean);
  'registeredMs'?: (number | string | Long);
}

export interface SchemaVersion__Output {
  'subject': (string);
  'version': (number);
  'id': (number);
  'schema': (_weir_v1_SchemaDefinition__Output | null);
  'deleted': (boolean);
  'registeredMs': (number);
}
