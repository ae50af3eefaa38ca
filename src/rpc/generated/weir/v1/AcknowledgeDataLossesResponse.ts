// Original file: proto/admin.proto


export interface AcknowledgeDataLossesResponse {
  'acknowledged'?: (number);
  'remaining'?: (number);
}

export interface AcknowledgeDataLossesResponse__Output {
  'acknowledged': (number);
  'remaining': (number);
}
