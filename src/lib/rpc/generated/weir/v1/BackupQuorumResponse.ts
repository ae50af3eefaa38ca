// Original file: src/proto/weir/v1/admin.proto

import type { Long } from '@grpc/proto-loader';

export interface BackupQuorumResponse {
  'backupId'?: (string);
  'clusterId'?: (string);
  'metadataOffset'?: (number | string | Long);
  'createdMs'?: (number | string | Long);
  'totalBytes'?: (number | string | Long);
  'data'?: (Buffer | Uint8Array | string);
}

export interface BackupQuorumResponse__Output {
  'backupId': (string);
  'clusterId': (string);
  'metadataOffset': (number);
  'createdMs': (number);
  'totalBytes': (number);
  'data': (Buffer);
}
