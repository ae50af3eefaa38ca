// Original file: proto/queues.proto


export interface WorkOpen {
  'group'?: (string);
  'topics'?: (string)[];
  'concurrency'?: (number);
  'clientId'?: (string);
  'memberId'?: (string);
  'heartbeats'?: (boolean);
  'maxResponseBytes'?: (number);
  '_concurrency'?: "concurrency";
}

export interface WorkOpen__Output {
  'group': (string);
  'topics': (string)[];
  'concurrency'?: (number);
  'clientId': (string);
  'memberId': (string);
  'heartbeats': (boolean);
  'maxResponseBytes': (number);
  '_concurrency'?: "concurrency";
}
