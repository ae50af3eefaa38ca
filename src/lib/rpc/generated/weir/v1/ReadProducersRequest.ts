// Original file: src/proto/weir/v1/internal/replica.proto

import type { Long } from '@grpc/proto-loader';

export interface ReadProducersRequest {
  'topicId'?: (string);
  'partition'?: (number);
  'offset'?: (number | string | Long);
}

export interface ReadProducersRequest__Output {
  'topicId': (string);
  'partition': (number);
  'offset': (number);
}
