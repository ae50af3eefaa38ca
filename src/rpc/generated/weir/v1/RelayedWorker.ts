// Original file: proto/replica.proto


export interface RelayedWorker {
  'group'?: (string);
  'memberId'?: (string);
  'principalType'?: (string);
  'principalName'?: (string);
  'host'?: (string);
  'maxJobBytes'?: (number);
}

export interface RelayedWorker__Output {
  'group': (string);
  'memberId': (string);
  'principalType': (string);
  'principalName': (string);
  'host': (string);
  'maxJobBytes': (number);
}
