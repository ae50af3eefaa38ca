// Original file: src/proto/weir/v1/schemas.proto

import type { Long } from '@grpc/proto-loader';

export interface ListSchemaVersionsRequest {
  'subject'?: (string);
  'id'?: (number);
  'prefix'?: (string);
  'deleted'?: (boolean);
  'deletedOnly'?: (boolean);
  'latestOnly'?: (boolean);
  'withSchemas'?: (boolean);
  'pageToken'?: (string);
  'offset'?: (number | string | Long);
  '_subject'?: "subject";
  '_id'?: "id";
  '_offset'?: "offset";
}

export interface ListSchemaVersionsRequest__Output {
  'subject'?: (string);
  'id'?: (number);
  'prefix': (string);
  'deleted': (boolean);
  'deletedOnly': (boolean);
  'latestOnly': (boolean);
  'withSchemas': (boolean);
  'pageToken': (string);
  'offset'?: (number);
  '_subject'?: "subject";
  '_id'?: "id";
  '_offset'?: "offset";
}
