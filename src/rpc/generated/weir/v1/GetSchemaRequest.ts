// Original file: src/proto/weir/v1/schemas.proto


export interface GetSchemaRequest {
  'id'?: (number);
  'serialized'?: (boolean);
  'resolved'?: (boolean);
  '_resolved'?: "resolved";
}

export interface GetSchemaRequest__Output {
  'id': (number);
  'serialized': (boolean);
  'resolved'?: (boolean);
  '_resolved'?: "resolved";
}
