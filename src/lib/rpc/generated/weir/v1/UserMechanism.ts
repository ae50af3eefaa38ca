// Original file: src/proto/weir/v1/admin.proto


export interface UserMechanism {
  'mechanism'?: (string);
  'iterations'?: (number);
  'salt'?: (Buffer | Uint8Array | string);
  '_salt'?: "salt";
}

export interface UserMechanism__Output {
  'mechanism': (string);
  'iterations': (number);
  'salt'?: (Buffer);
  '_salt'?: "salt";
}
