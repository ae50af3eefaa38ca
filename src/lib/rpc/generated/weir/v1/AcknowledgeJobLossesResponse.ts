// Original file: src/proto/weir/v1/admin.proto


export interface AcknowledgeJobLossesResponse {
  'acknowledged'?: (number);
}

export interface AcknowledgeJobLossesResponse__Output {
  'acknowledged': (number);
}
