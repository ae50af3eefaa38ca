// Original file: src/proto/weir/v1/internal/link.proto


export interface StoredMirrorSecrets {
  'password'?: (string);
  'token'?: (string);
  'key'?: (string);
  'extensions'?: (string);
  '_extensions'?: "extensions";
}

export interface StoredMirrorSecrets__Output {
  'password': (string);
  'token': (string);
  'key': (string);
  'extensions'?: (string);
  '_extensions'?: "extensions";
}
