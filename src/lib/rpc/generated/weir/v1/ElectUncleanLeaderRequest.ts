// Original file: src/proto/weir/v1/admin.proto


export interface ElectUncleanLeaderRequest {
  'topic'?: (string);
  'partition'?: (number);
  'broker'?: (number);
  'validateOnly'?: (boolean);
  'requestId'?: (string);
  '_broker'?: "broker";
}

export interface ElectUncleanLeaderRequest__Output {
  'topic': (string);
  'partition': (number);
  'broker'?: (number);
  'validateOnly': (boolean);
  'requestId': (string);
  '_broker'?: "broker";
}
