// Original file: src/proto/weir/v1/admin.proto


export interface ControllerDescription {
  'id'?: (number);
  'address'?: (string);
  'active'?: (boolean);
  'nearlyFull'?: (boolean);
  'version'?: (string);
  'maxFeatureLevel'?: (number);
  'learner'?: (boolean);
  '_version'?: "version";
  '_maxFeatureLevel'?: "maxFeatureLevel";
  '_learner'?: "learner";
}

export interface ControllerDescription__Output {
  'id': (number);
  'address': (string);
  'active': (boolean);
  'nearlyFull': (boolean);
  'version'?: (string);
  'maxFeatureLevel'?: (number);
  'learner'?: (boolean);
  '_version'?: "version";
  '_maxFeatureLevel'?: "maxFeatureLevel";
  '_learner'?: "learner";
}
