// Original file: src/proto/weir/v1/admin.proto


export interface TransferLeadershipRequest {
  'to'?: (number);
}

export interface TransferLeadershipRequest__Output {
  'to': (number);
}
