// Original file: src/proto/weir/v1/backups.proto

import type { Long } from '@grpc/proto-loader';

export interface BackupDamage {
  'code'?: (string);
  'key'?: (string);
  'topic'?: (string);
  'topicId'?: (string);
  'partition'?: (number);
  'fromOffset'?: (number | string | Long);
  'toOffset'?: (number | string | Long);
  'lostFromOffset'?: (number | string | Long);
  'lostToOffset'?: (number | string | Long);
  '_lostFromOffset'?: "lostFromOffset";
  '_lostToOffset'?: "lostToOffset";
}

export interface BackupDamage__Output {
  'code': (string);
  'key': (string);
  'topic': (string);
  'topicId': (string);
  'partition': (number);
  'fromOffset': (number);
  'toOffset': (number);
  'lostFromOffset'?: (number);
  'lostToOffset'?: (number);
  '_lostFromOffset'?: "lostFromOffset";
  '_lostToOffset'?: "lostToOffset";
}
