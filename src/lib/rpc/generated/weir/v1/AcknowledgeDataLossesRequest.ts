// Original file: src/proto/weir/v1/admin.proto


export interface AcknowledgeDataLossesRequest {
  'all'?: (boolean);
  'topic'?: (string);
  'partition'?: (number);
  'leaderEpoch'?: (number);
  'requestId'?: (string);
  '_topic'?: "topic";
  '_partition'?: "partition";
  '_leaderEpoch'?: "leaderEpoch";
}

export interface AcknowledgeDataLossesRequest__Output {
  'all': (boolean);
  'topic'?: (string);
  'partition'?: (number);
  'leaderEpoch'?: (number);
  'requestId': (string);
  '_topic'?: "topic";
  '_partition'?: "partition";
  '_leaderEpoch'?: "leaderEpoch";
}
