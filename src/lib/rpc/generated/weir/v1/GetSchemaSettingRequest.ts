// Original file: src/proto/weir/v1/schemas.proto


export interface GetSchemaSettingRequest {
  'subject'?: (string);
  'defaultToGlobal'?: (boolean);
  '_subject'?: "subject";
}

export interface GetSchemaSettingRequest__Output {
  'subject'?: (string);
  'defaultToGlobal': (boolean);
  '_subject'?: "subject";
}
