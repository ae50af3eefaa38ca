// Original file: proto/admin.proto


export interface RemoveControllerResponse {
  'changed'?: (boolean);
}

export interface RemoveControllerResponse__Output {
  'changed': (boolean);
}
