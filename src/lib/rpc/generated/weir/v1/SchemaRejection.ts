// Original file: src/proto/weir/v1/schemas.proto


export interface SchemaRejection {
  'code'?: (number);
  'message'?: (string);
}

export interface SchemaRejection__Output {
  'code': (number);
  'message': (string);
}
