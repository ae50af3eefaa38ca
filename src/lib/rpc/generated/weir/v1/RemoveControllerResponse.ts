// Original file: src/proto/weir/v1/admin.proto


export interface RemoveControllerResponse {
  'changed'?: (boolean);
}

export interface RemoveControllerResponse__Output {
  'changed': (boolean);
}
