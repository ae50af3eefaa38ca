// Original file: src/proto/weir/v1/admin.proto

import type { Long } from '@grpc/proto-loader';

export interface BackupQuorumRequest {
  'backupId'?: (string);
  'position'?: (number | string | Long);
}

export interface BackupQuorumRequest__Output {
  'backupId': (string);
  'position': (number);
}
