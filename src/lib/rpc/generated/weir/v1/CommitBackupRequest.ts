// Original file: src/proto/weir/v1/internal/link.proto

import type { Long } from '@grpc/proto-loader';

export interface CommitBackupRequest {
  'brokerId'?: (number);
  'brokerEpoch'?: (number | string | Long);
  'archiveId'?: (string);
  'role'?: (string);
  'sequence'?: (number | string | Long);
  'key'?: (string);
  'timeMs'?: (number | string | Long);
  'keys'?: (string)[];
}

export interface CommitBackupRequest__Output {
  'brokerId': (number);
  'brokerEpoch': (number);
  'archiveId': (string);
  'role': (string);
  'sequence': (number);
  'key': (string);
  'timeMs': (number);
  'keys': (string)[];
}
