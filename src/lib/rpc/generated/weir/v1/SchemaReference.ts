// Original file: src/proto/weir/v1/schemas.proto


export interface SchemaReference {
  'name'?: (string);
  'subject'?: (string);
  'version'?: (number);
}

export interface SchemaReference__Output {
  'name': (string);
  'subject': (string);
  'version': (number);
}
