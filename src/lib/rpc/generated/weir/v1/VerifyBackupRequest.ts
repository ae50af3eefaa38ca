// Original file: src/proto/weir/v1/backups.proto

import type { Long } from '@grpc/proto-loader';

export interface VerifyBackupRequest {
  'url'?: (string);
  'archiveId'?: (string);
  'atMs'?: (number | string | Long);
  'topics'?: (string)[];
  'depth'?: (string);
  'jobId'?: (string);
  '_atMs'?: "atMs";
}

export interface VerifyBackupRequest__Output {
  'url': (string);
  'archiveId': (string);
  'atMs'?: (number);
  'topics': (string)[];
  'depth': (string);
  'jobId': (string);
  '_atMs'?: "atMs";
}
