// Original file: src/proto/weir/v1/schemas.proto


export interface DeleteSchemaVersionRequest {
  'subject'?: (string);
  'version'?: (number);
  'permanent'?: (boolean);
  'requestId'?: (string);
  '_requestId'?: "requestId";
}

export interface DeleteSchemaVersionRequest__Output {
  'subject': (string);
  'version': (number);
  'permanent': (boolean);
  'requestId'?: (string);
  '_requestId'?: "requestId";
}
