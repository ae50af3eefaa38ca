// Original file: src/proto/weir/v1/mirrors.proto

import type { Long } from '@grpc/proto-loader';

export interface MirrorPlannedTopic {
  'name'?: (string);
  'partitions'?: (number);
  'offsets'?: (number | string | Long);
  'sizeBytes'?: (number | string | Long);
}

export interface MirrorPlannedTopic__Output {
  'name': (string);
  'partitions': (number);
  'offsets': (number);
  'sizeBytes': (number);
}
