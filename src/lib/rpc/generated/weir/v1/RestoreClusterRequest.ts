// Original file: src/proto/weir/v1/backups.proto

import type { Long } from '@grpc/proto-loader';

export interface RestoreClusterRequest {
  'url'?: (string);
  'archiveId'?: (string);
  'topics'?: (string)[];
  'atMs'?: (number | string | Long);
  'dryRun'?: (boolean);
  'acceptLoss'?: (boolean);
  'downloadedTopics'?: (string)[];
  'tiered'?: (boolean);
  '_atMs'?: "atMs";
  '_acceptLoss'?: "acceptLoss";
  '_tiered'?: "tiered";
}

export interface RestoreClusterRequest__Output {
  'url': (string);
  'archiveId': (string);
  'topics': (string)[];
  'atMs'?: (number);
  'dryRun': (boolean);
  'acceptLoss'?: (boolean);
  'downloadedTopics': (string)[];
  'tiered'?: (boolean);
  '_atMs'?: "atMs";
  '_acceptLoss'?: "acceptLoss";
  '_tiered'?: "tiered";
}
