// Original file: src/proto/weir/v1/common.proto


export interface Leader {
  'id'?: (number);
  'address'?: (string);
  'leaderEpoch'?: (number);
}

export interface Leader__Output {
  'id': (number);
  'address': (string);
  'leaderEpoch': (number);
}
