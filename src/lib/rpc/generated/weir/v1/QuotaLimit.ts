// Original file: src/proto/weir/v1/admin.proto


export interface QuotaLimit {
  'key'?: (string);
  'value'?: (number | string);
}

export interface QuotaLimit__Output {
  'key': (string);
  'value': (number);
}
