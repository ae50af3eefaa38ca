// Original file: proto/groups.proto

import type { GroupPartition as _weir_v1_GroupPartition, GroupPartition__Output as _weir_v1_GroupPartition__Output } from '../../weir/v1/GroupPartition.ts';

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
  '_sessionTimeoutMs'?: "sessionTimeoutMs";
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
  '_sessionTimeoutMs'?: "sessionTimeoutMs";
}
