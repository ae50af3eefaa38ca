// Original file: src/proto/weir/v1/admin.proto


export interface ListDataLossesRequest {
  'topic'?: (string);
  'partition'?: (number);
  'includeAcknowledged'?: (boolean);
  '_topic'?: "topic";
  '_partition'?: "partition";
}

export interface ListDataLossesRequest__Output {
  'topic'?: (string);
  'partition'?: (number);
  'includeAcknowledged': (boolean);
  '_topic'?: "topic";
  '_partition'?: "partition";
}
