// Original file: src/proto/weir/v1/internal/raft.proto


export interface RaftMember {
  'id'?: (number);
  'address'?: (string);
  'voter'?: (boolean);
}

export interface RaftMember__Output {
  'id': (number);
  'address': (string);
  'voter': (boolean);
}
