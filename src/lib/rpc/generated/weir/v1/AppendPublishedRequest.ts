// Original file: src/proto/weir/v1/internal/replica.proto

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
  'fencingId'?: (number | string | Long);
  '_host'?: "host";
  '_tokenIssuedMs'?: "tokenIssuedMs";
  '_fencingId'?: "fencingId";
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
  'fencingId'?: (number);
  '_host'?: "host";
  '_tokenIssuedMs'?: "tokenIssuedMs";
  '_fencingId'?: "fencingId";
}
