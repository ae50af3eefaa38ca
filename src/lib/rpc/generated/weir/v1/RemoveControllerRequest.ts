// Original file: src/proto/weir/v1/admin.proto


export interface RemoveControllerRequest {
  'id'?: (number);
  'learnerOnly'?: (boolean);
}

export interface RemoveControllerRequest__Output {
  'id': (number);
  'learnerOnly': (boolean);
}
