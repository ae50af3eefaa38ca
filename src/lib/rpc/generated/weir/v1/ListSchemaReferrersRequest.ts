// Original file: src/proto/weir/v1/schemas.proto


export interface ListSchemaReferrersRequest {
  'subject'?: (string);
  'version'?: (number);
}

export interface ListSchemaReferrersRequest__Output {
  'subject': (string);
  'version': (number);
}
