// Original file: proto/replica.proto


export interface PingRequest {
  'brokerId'?: (number);
}

export interface PingRequest__Output {
  'brokerId': (number);
}
