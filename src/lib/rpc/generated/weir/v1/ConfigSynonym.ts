// Original file: src/proto/weir/v1/admin.proto


export interface ConfigSynonym {
  'source'?: (string);
  'key'?: (string);
  'value'?: (string);
}

export interface ConfigSynonym__Output {
  'source': (string);
  'key': (string);
  'value': (string);
}
