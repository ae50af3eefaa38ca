// Original file: src/proto/weir/v1/schemas.proto


export interface SchemaConfig {
  'compatibility'?: (string);
  'normalize'?: (boolean);
  'compatibilityPolicy'?: (string);
  '_compatibility'?: "compatibility";
  '_normalize'?: "normalize";
  '_compatibilityPolicy'?: "compatibilityPolicy";
}

export interface SchemaConfig__Output {
  'compatibility'?: (string);
  'normalize'?: (boolean);
  'compatibilityPolicy'?: (string);
  '_compatibility'?: "compatibility";
  '_normalize'?: "normalize";
  '_compatibilityPolicy'?: "compatibilityPolicy";
}
