// Original file: src/proto/weir/v1/mirrors.proto


export interface MirrorSource {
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

export interface MirrorSource__Output {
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
