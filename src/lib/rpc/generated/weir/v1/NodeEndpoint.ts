// Original file: src/proto/weir/v1/node.proto


export interface NodeEndpoint {
  'id'?: (number);
  'address'?: (string);
}

export interface NodeEndpoint__Output {
  'id': (number);
  'address': (string);
}
