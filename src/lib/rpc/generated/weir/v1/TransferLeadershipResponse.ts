// Original file: src/proto/weir/v1/admin.proto


export interface TransferLeadershipResponse {
  'leaderId'?: (number);
}

export interface TransferLeadershipResponse__Output {
  'leaderId': (number);
}
