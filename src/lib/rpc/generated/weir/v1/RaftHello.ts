// Original file: src/proto/weir/v1/internal/raft.proto

import type { Long } from '@grpc/proto-loader';

export interface RaftHello {
  'from'?: (number);
  'to'?: (number);
  'clusterId'?: (string);
  'votersHash'?: (string);
  'recoveryEpoch'?: (number | string | Long);
  'canVote'?: (boolean);
  'version'?: (string);
  'featureLevel'?: (number);
  'membershipIndex'?: (number | string | Long);
  'origin'?: (number | string | Long);
  'address'?: (string);
  '_recoveryEpoch'?: "recoveryEpoch";
  '_canVote'?: "canVote";
  '_version'?: "version";
  '_featureLevel'?: "featureLevel";
  '_membershipIndex'?: "membershipIndex";
  '_origin'?: "origin";
  '_address'?: "address";
}

export interface RaftHello__Output {
  'from': (number);
  'to': (number);
  'clusterId': (string);
  'votersHash': (string);
  'recoveryEpoch'?: (number);
  'canVote'?: (boolean);
  'version'?: (string);
  'featureLevel'?: (number);
  'membershipIndex'?: (number);
  'origin'?: (number);
  'address'?: (string);
  '_recoveryEpoch'?: "recoveryEpoch";
  '_canVote'?: "canVote";
  '_version'?: "version";
  '_featureLevel'?: "featureLevel";
  '_membershipIndex'?: "membershipIndex";
  '_origin'?: "origin";
  '_address'?: "address";
}
