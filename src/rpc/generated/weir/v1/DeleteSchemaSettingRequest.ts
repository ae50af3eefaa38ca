// Original file: proto/schemas.proto


export interface DeleteSchemaSettingRequest {
  'subject'?: (string);
  '_subject'?: "subject";
}

export interface DeleteSchemaSettingRequest__Output {
  'subject'?: (string);
  '_subject'?: "subject";
}
