// Original file: proto/raft.proto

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
  '_recoveryEpoch'?: "recoveryEpoch";
  '_canVote'?: "canVote";
  '_version'?: "version";
  '_featureLevel'?: "featureLevel";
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
  '_recoveryEpoch'?: "recoveryEpoch";
  '_canVote'?: "canVote";
  '_version'?: "version";
  '_featureLevel'?: "featureLevel";
}
