// Original file: src/proto/weir/v1/admin.proto


export interface AcknowledgeDataLossesResponse {
  'acknowledged'?: (number);
  'remaining'?: (number);
}

export interface AcknowledgeDataLossesResponse__Output {
  'acknowledged': (number);
  'remaining': (number);
}
