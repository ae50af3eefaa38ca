// Original file: src/proto/weir/v1/internal/link.proto

import type { RestoredArchive as _weir_v1_RestoredArchive, RestoredArchive__Output as _weir_v1_RestoredArchive__Output } from '../../weir/v1/RestoredArchive.ts';
import type { Long } from '@grpc/proto-loader';

export interface BeginRestoreChange {
  'url'?: (string);
  'archiveId'?: (string);
  'pointSequence'?: (number | string | Long);
  'pointTimeMs'?: (number | string | Long);
  'topics'?: (string)[];
  'archives'?: (_weir_v1_RestoredArchive)[];
  'epochCeiling'?: (number | string | Long);
  'partitions'?: (number);
  'replicas'?: (number);
  'validateOnly'?: (boolean);
  'principal'?: (string);
  'host'?: (string);
  'acceptsLoss'?: (boolean);
  'downloadedTopics'?: (string)[];
  'isTiered'?: (boolean);
  '_host'?: "host";
  '_acceptsLoss'?: "acceptsLoss";
  '_isTiered'?: "isTiered";
}

export interface BeginRestoreChange__Output {
  'url': (string);
  'archiveId': (string);
  'pointSequence': (number);
  'pointTimeMs': (number);
  'topics': (string)[];
  'archives': (_weir_v1_RestoredArchive__Output)[];
  'epochCeiling': (number);
  'partitions': (number);
  'replicas': (number);
  'validateOnly': (boolean);
  'principal': (string);
  'host'?: (string);
  'acceptsLoss'?: (boolean);
  'downloadedTopics': (string)[];
  'isTiered'?: (boolean);
  '_host'?: "host";
  '_acceptsLoss'?: "acceptsLoss";
  '_isTiered'?: "isTiered";
}
