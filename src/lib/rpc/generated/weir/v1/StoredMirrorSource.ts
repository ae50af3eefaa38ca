// Original file: src/proto/weir/v1/internal/link.proto


export interface StoredMirrorSource {
  'addresses'?: (string)[];
  'tls'?: (boolean);
  'ca'?: (string);
  'cert'?: (string);
  'skipHostnameCheck'?: (boolean);
  'mechanism'?: (string);
  'username'?: (string);
  'tokenEndpoint'?: (string);
  'scope'?: (string);
}

export interface StoredMirrorSource__Output {
  'addresses': (string)[];
  'tls': (boolean);
  'ca': (string);
  'cert': (string);
  'skipHostnameCheck': (boolean);
  'mechanism': (string);
  'username': (string);
  'tokenEndpoint': (string);
  'scope': (string);
}
