// Original file: proto/admin.proto


export interface UnregisterBrokerRequest {
  'id'?: (number);
  'requestId'?: (string);
}

export interface UnregisterBrokerRequest__Output {
  'id': (number);
  'requestId': (string);
}
