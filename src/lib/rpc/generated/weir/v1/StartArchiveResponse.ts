// Original file: src/proto/weir/v1/internal/link.proto

import type { Long } from '@grpc/proto-loader';

export interface StartArchiveResponse {
  'metadataOffset'?: (number | string | Long);
}

export interface StartArchiveResponse__Output {
  'metadataOffset': (number);
}
