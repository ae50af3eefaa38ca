// Original file: proto/admin.proto


export interface ControllerDescription {
  'id'?: (number);
  'address'?: (string);
  'active'?: (boolean);
  'nearlyFull'?: (boolean);
  'learner'?: (boolean);
  '_learner'?: "learner";
}

export interface ControllerDescription__Output {
  'id': (number);
  'address': (string);
  'active': (boolean);
  'nearlyFull': (boolean);
  'learner'?: (boolean);
  '_learner'?: "learner";
}
