// Original file: src/proto/weir/v1/internal/replica.proto

import type { TopicToBackUp as _weir_v1_TopicToBackUp, TopicToBackUp__Output as _weir_v1_TopicToBackUp__Output } from '../../weir/v1/TopicToBackUp.ts';
import type { BackupDamage as _weir_v1_BackupDamage, BackupDamage__Output as _weir_v1_BackupDamage__Output } from '../../weir/v1/BackupDamage.ts';
import type { Long } from '@grpc/proto-loader';

export interface UploadBackupRequest {
  'attempt'?: (string);
  'archiveId'?: (string);
  'sequence'?: (number | string | Long);
  'previousKey'?: (string);
  'topics'?: (_weir_v1_TopicToBackUp)[];
  'sparsePacks'?: (string)[];
  'damage'?: (_weir_v1_BackupDamage)[];
}

export interface UploadBackupRequest__Output {
  'attempt': (string);
  'archiveId': (string);
  'sequence': (number);
  'previousKey': (string);
  'topics': (_weir_v1_TopicToBackUp__Output)[];
  'sparsePacks': (string)[];
  'damage': (_weir_v1_BackupDamage__Output)[];
}
