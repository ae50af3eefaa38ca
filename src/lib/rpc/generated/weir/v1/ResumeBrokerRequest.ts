// Original file: src/proto/weir/v1/admin.proto


export interface ResumeBrokerRequest {
  'id'?: (number);
  'requestId'?: (string);
  'host'?: (string);
  '_host'?: "host";
}

export interface ResumeBrokerRequest__Output {
  'id': (number);
  'requestId': (string);
  'host'?: (string);
  '_host'?: "host";
}
