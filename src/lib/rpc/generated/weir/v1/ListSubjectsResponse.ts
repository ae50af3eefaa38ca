// Original file: src/proto/weir/v1/schemas.proto

import type { SchemaRejection as _weir_v1_SchemaRejection, SchemaRejection__Output as _weir_v1_SchemaRejection__Output } from '../../weir/v1/SchemaRejection.ts';
import type { RegistrySummary as _weir_v1_RegistrySummary, RegistrySummary__Output as _weir_v1_RegistrySummary__Output } from '../../weir/v1/RegistrySummary.ts';
import type { Long } from '@grpc/proto-loader';

export interface ListSubjectsResponse {
  'error'?: (_weir_v1_SchemaRejection | null);
  'subjects'?: (string)[];
  'nextPageToken'?: (string);
  'hasContracts'?: (boolean);
  'revision'?: (number | string | Long);
  'summary'?: (_weir_v1_RegistrySummary | null);
  '_hasContracts'?: "hasContracts";
  '_revision'?: "revision";
  '_summary'?: "summary";
}

export interface ListSubjectsResponse__Output {
  'error': (_weir_v1_SchemaRejection__Output | null);
  'subjects': (string)[];
  'nextPageToken': (string);
  'hasContracts'?: (boolean);
  'revision'?: (number);
  'summary'?: (_weir_v1_RegistrySummary__Output | null);
  '_hasContracts'?: "hasContracts";
  '_revision'?: "revision";
  '_summary'?: "summary";
}
