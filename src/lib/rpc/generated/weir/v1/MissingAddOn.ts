// Original file: src/proto/weir/v1/node.proto


export interface MissingAddOn {
  'name'?: (string);
  'reason'?: (string);
}

export interface MissingAddOn__Output {
  'name': (string);
  'reason': (string);
}
