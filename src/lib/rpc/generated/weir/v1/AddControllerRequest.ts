// Original file: src/proto/weir/v1/admin.proto


export interface AddControllerRequest {
  'id'?: (number);
  'address'?: (string);
  'learnerOnly'?: (boolean);
}

export interface AddControllerRequest__Output {
  'id': (number);
  'address': (string);
  'learnerOnly': (boolean);
}
