// Original file: src/proto/weir/v1/mirrors.proto


export interface MirrorSecrets {
  'password'?: (string);
  'token'?: (string);
  'key'?: (string);
  'extensions'?: (string);
  '_extensions'?: "extensions";
}

export interface MirrorSecrets__Output {
  'password': (string);
  'token': (string);
  'key': (string);
  'extensions'?: (string);
  '_extensions'?: "extensions";
}
