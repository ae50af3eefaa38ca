// Original file: src/proto/weir/v1/internal/link.proto

import type { Long } from '@grpc/proto-loader';

export interface ReplicaCopy {
  'topicId'?: (string);
  'partition'?: (number);
  'replicaId'?: (number);
  'totalBytes'?: (number | string | Long);
  'remainingBytes'?: (number | string | Long);
  'bytesPerSecond'?: (number | string | Long);
  'inflowBytesPerSecond'?: (number | string | Long);
  'measuredMs'?: (number | string | Long);
}

export interface ReplicaCopy__Output {
  'topicId': (string);
  'partition': (number);
  'replicaId': (number);
  'totalBytes': (number);
  'remainingBytes': (number);
  'bytesPerSecond': (number);
  'inflowBytesPerSecond': (number);
  'measuredMs': (number);
}
