// Original file: src/proto/weir/v1/schemas.proto

import type { SchemaRejection as _weir_v1_SchemaRejection, SchemaRejection__Output as _weir_v1_SchemaRejection__Output } from '../../weir/v1/SchemaRejection.ts';

export interface ListSubjectsResponse {
  'error'?: (_weir_v1_SchemaRejection | null);
  'subjects'?: (string)[];
  'nextPageToken'?: (string);
  'hasContracts'?: (boolean);
  '_hasContracts'?: "hasContracts";
}

export interface ListSubjectsResponse__Output {
  'error': (_weir_v1_SchemaRejection__Output | null);
  'subjects': (string)[];
  'nextPageToken': (string);
  'hasContracts'?: (boolean);
  '_hasContracts'?: "hasContracts";
}
