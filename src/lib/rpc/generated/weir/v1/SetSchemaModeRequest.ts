// Original file: src/proto/weir/v1/schemas.proto


export interface SetSchemaModeRequest {
  'subject'?: (string);
  'mode'?: (string);
  'force'?: (boolean);
  '_subject'?: "subject";
}

export interface SetSchemaModeRequest__Output {
  'subject'?: (string);
  'mode': (string);
  'force': (boolean);
  '_subject'?: "subject";
}
