// Original file: src/proto/weir/v1/admin.proto

import type { Long } from '@grpc/proto-loader';

export interface DeletedTopicListing {
  'name'?: (string);
  'topicId'?: (string);
  'partitions'?: (number);
  'deletedAtMs'?: (number | string | Long);
  'expiresAtMs'?: (number | string | Long);
  'lostPartitions'?: (number)[];
}

export interface DeletedTopicListing__Output {
  'name': (string);
  'topicId': (string);
  'partitions': (number);
  'deletedAtMs': (number);
  'expiresAtMs': (number);
  'lostPartitions': (number)[];
}
