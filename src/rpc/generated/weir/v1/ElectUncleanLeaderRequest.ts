// Original file: proto/admin.proto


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
