// Original file: src/proto/weir/v1/admin.proto

import type { Long } from '@grpc/proto-loader';

export interface QuorumVoter {
  'id'?: (number);
  'address'?: (string);
  'role'?: (string);
  'matchIndex'?: (number | string | Long);
  'lastContactMs'?: (number | string | Long);
  'nonVoting'?: (boolean);
  '_nonVoting'?: "nonVoting";
}

export interface QuorumVoter__Output {
  'id': (number);
  'address': (string);
  'role': (string);
  'matchIndex': (number);
  'lastContactMs': (number);
  'nonVoting'?: (boolean);
  '_nonVoting'?: "nonVoting";
}
