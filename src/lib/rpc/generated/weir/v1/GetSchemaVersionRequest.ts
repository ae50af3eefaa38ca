// Original file: src/proto/weir/v1/schemas.proto


export interface GetSchemaVersionRequest {
  'subject'?: (string);
  'version'?: (number);
  'deleted'?: (boolean);
  'serialized'?: (boolean);
  'resolved'?: (boolean);
  'withRules'?: (boolean);
  '_resolved'?: "resolved";
  '_withRules'?: "withRules";
}

export interface GetSchemaVersionRequest__Output {
  'subject': (string);
  'version': (number);
  'deleted': (boolean);
  'serialized': (boolean);
  'resolved'?: (boolean);
  'withRules'?: (boolean);
  '_resolved'?: "resolved";
  '_withRules'?: "withRules";
}
