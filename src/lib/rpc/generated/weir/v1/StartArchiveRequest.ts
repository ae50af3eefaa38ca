// Original file: src/proto/weir/v1/internal/link.proto

import type { Long } from '@grpc/proto-loader';

export interface StartArchiveRequest {
  'brokerId'?: (number);
  'brokerEpoch'?: (number | string | Long);
  'archiveId'?: (string);
  'url'?: (string);
}

export interface StartArchiveRequest__Output {
  'brokerId': (number);
  'brokerEpoch': (number);
  'archiveId': (string);
  'url': (string);
}
