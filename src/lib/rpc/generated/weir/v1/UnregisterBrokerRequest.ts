// Original file: src/proto/weir/v1/admin.proto


export interface UnregisterBrokerRequest {
  'id'?: (number);
  'requestId'?: (string);
}

export interface UnregisterBrokerRequest__Output {
  'id': (number);
  'requestId': (string);
}
