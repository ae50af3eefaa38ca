// Original file: src/proto/weir/v1/admin.proto


export interface ListJobLossesRequest {
  'topic'?: (string);
  'partition'?: (number);
  'group'?: (string);
  'includeAcknowledged'?: (boolean);
  '_topic'?: "topic";
  '_partition'?: "partition";
  '_group'?: "group";
}

export interface ListJobLossesRequest__Output {
  'topic'?: (string);
  'partition'?: (number);
  'group'?: (string);
  'includeAcknowledged': (boolean);
  '_topic'?: "topic";
  '_partition'?: "partition";
  '_group'?: "group";
}
