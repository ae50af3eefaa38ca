// Original file: src/proto/weir/v1/admin.proto


export interface AcknowledgeJobLossesRequest {
  'all'?: (boolean);
  'topic'?: (string);
  'partition'?: (number);
  'group'?: (string);
  'requestId'?: (string);
  '_topic'?: "topic";
  '_partition'?: "partition";
  '_group'?: "group";
}

export interface AcknowledgeJobLossesRequest__Output {
  'all': (boolean);
  'topic'?: (string);
  'partition'?: (number);
  'group'?: (string);
  'requestId': (string);
  '_topic'?: "topic";
  '_partition'?: "partition";
  '_group'?: "group";
}
