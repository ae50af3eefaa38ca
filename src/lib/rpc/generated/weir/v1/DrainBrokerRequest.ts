// Original file: src/proto/weir/v1/admin.proto


export interface DrainBrokerRequest {
  'id'?: (number);
  'requestId'?: (string);
  'onlyIfSafe'?: (boolean);
  'persistent'?: (boolean);
  'host'?: (string);
  '_onlyIfSafe'?: "onlyIfSafe";
  '_persistent'?: "persistent";
  '_host'?: "host";
}

export interface DrainBrokerRequest__Output {
  'id': (number);
  'requestId': (string);
  'onlyIfSafe'?: (boolean);
  'persistent'?: (boolean);
  'host'?: (string);
  '_onlyIfSafe'?: "onlyIfSafe";
  '_persistent'?: "persistent";
  '_host'?: "host";
}
