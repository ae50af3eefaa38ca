// Original file: src/proto/weir/v1/transactions.proto

import type { Long } from '@grpc/proto-loader';

export interface InitProducerIdRequest {
  'transactionalId'?: (string);
  'timeoutMs'?: (number);
  'producerId'?: (number | string | Long);
  'producerEpoch'?: (number);
  '_producerId'?: "producerId";
  '_producerEpoch'?: "producerEpoch";
}

export interface InitProducerIdRequest__Output {
  'transactionalId': (string);
  'timeoutMs': (number);
  'producerId'?: (number);
  'producerEpoch'?: (number);
  '_producerId'?: "producerId";
  '_producerEpoch'?: "producerEpoch";
}
