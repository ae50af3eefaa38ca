// Original file: src/proto/weir/v1/groups.proto

import type { GroupPartition as _weir_v1_GroupPartition, GroupPartition__Output as _weir_v1_GroupPartition__Output } from '../../weir/v1/GroupPartition.ts';
import type { Long } from '@grpc/proto-loader';

export interface JoinGroup {
  'group'?: (string);
  'topics'?: (string)[];
  'topicRegex'?: (string);
  'memberId'?: (string);
  'partitions'?: (_weir_v1_GroupPartition)[];
  'instanceId'?: (string);
  'rack'?: (string);
  'rebalanceTimeoutMs'?: (number);
  'clientId'?: (string);
  'sessionTimeoutMs'?: (number);
  'nextCommitSequence'?: (number | string | Long);
  '_sessionTimeoutMs'?: "sessionTimeoutMs";
  '_nextCommitSequence'?: "nextCommitSequence";
}

export interface JoinGroup__Output {
  'group': (string);
  'topics': (string)[];
  'topicRegex': (string);
  'memberId': (string);
  'partitions': (_weir_v1_GroupPartition__Output)[];
  'instanceId': (string);
  'rack': (string);
  'rebalanceTimeoutMs': (number);
  'clientId': (string);
  'sessionTimeoutMs'?: (number);
  'nextCommitSequence'?: (number);
  '_sessionTimeoutMs'?: "sessionTimeoutMs";
  '_nextCommitSequence'?: "nextCommitSequence";
}
