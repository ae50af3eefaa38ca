// Original file: src/proto/weir/v1/schemas.proto


export interface RegistrySummary {
  'hasHidden'?: (boolean);
  'configuredSubjects'?: (string)[];
  'followedClusterId'?: (string);
  'replacedClusterId'?: (string);
  'globalConfigFields'?: (string)[];
}

export interface RegistrySummary__Output {
  'hasHidden': (boolean);
  'configuredSubjects': (string)[];
  'followedClusterId': (string);
  'replacedClusterId': (string);
  'globalConfigFields': (string)[];
}
