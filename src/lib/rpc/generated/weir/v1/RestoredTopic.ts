// Original file: src/proto/weir/v1/backups.proto

import type { Long } from '@grpc/proto-loader';

export interface RestoredTopic {
  'name'?: (string);
  'partitions'?: (number);
  'replicationFactor'?: (number);
  'downloadBytes'?: (number | string | Long);
  'tieredBytes'?: (number | string | Long);
}

export interface RestoredTopic__Output {
  'name': (string);
  'partitions': (number);
  'replicationFactor': (number);
  'downloadBytes': (number);
  'tieredBytes': (number);
}
