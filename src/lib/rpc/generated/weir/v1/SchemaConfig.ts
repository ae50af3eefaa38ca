// Original file: src/proto/weir/v1/schemas.proto


export interface SchemaConfig {
  'compatibility'?: (string);
  'normalize'?: (boolean);
  'compatibilityPolicy'?: (string);
  'validateNewSchemas'?: (boolean);
  'defaultMetadata'?: (string);
  'overrideMetadata'?: (string);
  'defaultRuleSet'?: (string);
  'overrideRuleSet'?: (string);
  'compatibilityGroup'?: (string);
  '_compatibility'?: "compatibility";
  '_normalize'?: "normalize";
  '_compatibilityPolicy'?: "compatibilityPolicy";
  '_validateNewSchemas'?: "validateNewSchemas";
  '_defaultMetadata'?: "defaultMetadata";
  '_overrideMetadata'?: "overrideMetadata";
  '_defaultRuleSet'?: "defaultRuleSet";
  '_overrideRuleSet'?: "overrideRuleSet";
  '_compatibilityGroup'?: "compatibilityGroup";
}

export interface SchemaConfig__Output {
  'compatibility'?: (string);
  'normalize'?: (boolean);
  'compatibilityPolicy'?: (string);
  'validateNewSchemas'?: (boolean);
  'defaultMetadata'?: (string);
  'overrideMetadata'?: (string);
  'defaultRuleSet'?: (string);
  'overrideRuleSet'?: (string);
  'compatibilityGroup'?: (string);
  '_compatibility'?: "compatibility";
  '_normalize'?: "normalize";
  '_compatibilityPolicy'?: "compatibilityPolicy";
  '_validateNewSchemas'?: "validateNewSchemas";
  '_defaultMetadata'?: "defaultMetadata";
  '_overrideMetadata'?: "overrideMetadata";
  '_defaultRuleSet'?: "defaultRuleSet";
  '_overrideRuleSet'?: "overrideRuleSet";
  '_compatibilityGroup'?: "compatibilityGroup";
}
