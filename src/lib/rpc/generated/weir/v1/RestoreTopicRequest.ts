// Original file: src/proto/weir/v1/backups.proto

import type { Long } from '@grpc/proto-loader';

export interface RestoreTopicRequest {
  'topic'?: (string);
  'newName'?: (string);
  'atMs'?: (number | string | Long);
  'dryRun'?: (boolean);
  'acceptLoss'?: (boolean);
  '_atMs'?: "atMs";
}

export interface RestoreTopicRequest__Output {
  'topic': (string);
  'newName': (string);
  'atMs'?: (number);
  'dryRun': (boolean);
  'acceptLoss': (boolean);
  '_atMs'?: "atMs";
}
