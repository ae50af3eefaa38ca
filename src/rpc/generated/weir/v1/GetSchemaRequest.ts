// Original file: proto/schemas.proto


export interface GetSchemaRequest {
  'id'?: (number);
  'serialized'?: (boolean);
}

export interface GetSchemaRequest__Output {
  'id': (number);
  'serialized': (boolean);
}
