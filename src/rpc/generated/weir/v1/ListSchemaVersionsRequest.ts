// Original file: proto/schemas.proto


export interface ListSchemaVersionsRequest {
  'subject'?: (string);
  'id'?: (number);
  'prefix'?: (string);
  'deleted'?: (boolean);
  'deletedOnly'?: (boolean);
  'latestOnly'?: (boolean);
  'withSchemas'?: (boolean);
  'pageToken'?: (string);
  '_subject'?: "subject";
  '_id'?: "id";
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
  '_subject'?: "subject";
  '_id'?: "id";
}
