// Original file: src/proto/weir/v1/data.proto


export interface BrokerAddress {
  'id'?: (number);
  'address'?: (string);
  'rack'?: (string);
  'fenced'?: (boolean);
}

export interface BrokerAddress__Output {
  'id': (number);
  'address': (string);
  'rack': (string);
  'fenced': (boolean);
}
