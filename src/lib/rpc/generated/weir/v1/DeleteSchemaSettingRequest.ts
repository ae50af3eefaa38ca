// Original file: src/proto/weir/v1/schemas.proto


export interface DeleteSchemaSettingRequest {
  'subject'?: (string);
  'requestId'?: (string);
  '_subject'?: "subject";
  '_requestId'?: "requestId";
}

export interface DeleteSchemaSettingRequest__Output {
  'subject'?: (string);
  'requestId'?: (string);
  '_subject'?: "subject";
  '_requestId'?: "requestId";
}
