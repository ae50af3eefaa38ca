// Original file: src/proto/weir/v1/schemas.proto


export interface GetSchemaRequest {
  'id'?: (number);
  'serialized'?: (boolean);
  'resolved'?: (boolean);
  'guid'?: (string);
  '_resolved'?: "resolved";
  '_guid'?: "guid";
}

export interface GetSchemaRequest__Output {
  'id': (number);
  'serialized': (boolean);
  'resolved'?: (boolean);
  'guid'?: (string);
  '_resolved'?: "resolved";
  '_guid'?: "guid";
}
