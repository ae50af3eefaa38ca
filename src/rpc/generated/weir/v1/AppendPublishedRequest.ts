// Original file: proto/weir/v1/internal/replica.proto

import type { PublishedBatch as _weir_v1_PublishedBatch, PublishedBatch__Output as _weir_v1_PublishedBatch__Output } from '../../weir/v1/PublishedBatch.ts';
import type { Long } from '@grpc/proto-loader';

export interface AppendPublishedRequest {
  'id'?: (number | string | Long);
  'principalType'?: (string);
  'principalName'?: (string);
  'host'?: (string);
  'topic'?: (string);
  'topicId'?: (string);
  'timeoutMs'?: (number);
  'tokenIssuedMs'?: (number | string | Long);
  'partitions'?: (_weir_v1_PublishedBatch)[];
  '_host'?: "host";
  '_tokenIssuedMs'?: "tokenIssuedMs";
}

export interface AppendPublishedRequest__Output {
  'id': (number);
  'principalType': (string);
  'principalName': (string);
  'host'?: (string);
  'topic': (string);
  'topicId': (string);
  'timeoutMs': (number);
  'tokenIssuedMs'?: (number);
  'partitions': (_weir_v1_PublishedBatch__Output)[];
  '_host'?: "host";
  '_tokenIssuedMs'?: "tokenIssuedMs";
}
