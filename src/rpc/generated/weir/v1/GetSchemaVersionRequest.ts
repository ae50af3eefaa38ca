// Original file: src/proto/weir/v1/schemas.proto


export interface GetSchemaVersionRequest {
  'subject'?: (string);
  'version'?: (number);
  'deleted'?: (boolean);
  'serialized'?: (boolean);
  'resolved'?: (boolean);
  '_resolved'?: "resolved";
}

export interface GetSchemaVersionRequest__Output {
  'subject': (string);
  'version': (number);
  'deleted': (boolean);
  'serialized': (boolean);
  'resolved'?: (boolean);
  '_resolved'?: "resolved";
}
