// Original file: src/proto/weir/v1/queues.proto

import type { QueueSummary as _weir_v1_QueueSummary, QueueSummary__Output as _weir_v1_QueueSummary__Output } from '../../weir/v1/QueueSummary.ts';
import type { GroupMember as _weir_v1_GroupMember, GroupMember__Output as _weir_v1_GroupMember__Output } from '../../weir/v1/GroupMember.ts';
import type { QueuePartition as _weir_v1_QueuePartition, QueuePartition__Output as _weir_v1_QueuePartition__Output } from '../../weir/v1/QueuePartition.ts';
import type { Long } from '@grpc/proto-loader';

export interface DescribeQueueResponse {
  'summary'?: (_weir_v1_QueueSummary | null);
  'workers'?: (_weir_v1_GroupMember)[];
  'partitions'?: (_weir_v1_QueuePartition)[];
  'deadLetterTopic'?: (string);
  'keepsDeadJobs'?: (boolean);
  'workerQueue'?: (boolean);
  'replayedIfDeleted'?: (number | string | Long);
  'unclaimed'?: (boolean);
  '_deadLetterTopic'?: "deadLetterTopic";
  '_keepsDeadJobs'?: "keepsDeadJobs";
  '_workerQueue'?: "workerQueue";
  '_replayedIfDeleted'?: "replayedIfDeleted";
  '_unclaimed'?: "unclaimed";
}

export interface DescribeQueueResponse__Output {
  'summary': (_weir_v1_QueueSummary__Output | null);
  'workers': (_weir_v1_GroupMember__Output)[];
  'partitions': (_weir_v1_QueuePartition__Output)[];
  'deadLetterTopic'?: (string);
  'keepsDeadJobs'?: (boolean);
  'workerQueue'?: (boolean);
  'replayedIfDeleted'?: (number);
  'unclaimed'?: (boolean);
  '_deadLetterTopic'?: "deadLetterTopic";
  '_keepsDeadJobs'?: "keepsDeadJobs";
  '_workerQueue'?: "workerQueue";
  '_replayedIfDeleted'?: "replayedIfDeleted";
  '_unclaimed'?: "unclaimed";
}
