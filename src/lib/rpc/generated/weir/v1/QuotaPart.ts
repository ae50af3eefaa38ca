// Original file: src/proto/weir/v1/admin.proto


export interface QuotaPart {
  'type'?: (string);
  'name'?: (string);
  '_name'?: "name";
}

export interface QuotaPart__Output {
  'type': (string);
  'name'?: (string);
  '_name'?: "name";
}
