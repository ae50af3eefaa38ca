// Original file: src/proto/weir/v1/internal/link.proto

import type { RestoreStepTopic as _weir_v1_RestoreStepTopic, RestoreStepTopic__Output as _weir_v1_RestoreStepTopic__Output } from '../../weir/v1/RestoreStepTopic.ts';
import type { Long } from '@grpc/proto-loader';

export interface RestoreTopicChange {
  'topic'?: (_weir_v1_RestoreStepTopic | null);
  'records'?: (Buffer | Uint8Array | string);
  'sourceTopicId'?: (string);
  'archiveId'?: (string);
  'pointSequence'?: (number | string | Long);
  'pointTimeMs'?: (number | string | Long);
  'acceptsLoss'?: (boolean);
  'validateOnly'?: (boolean);
  'principal'?: (string);
  'host'?: (string);
  '_host'?: "host";
}

export interface RestoreTopicChange__Output {
  'topic': (_weir_v1_RestoreStepTopic__Output | null);
  'records': (Buffer);
  'sourceTopicId': (string);
  'archiveId': (string);
  'pointSequence': (number);
  'pointTimeMs': (number);
  'acceptsLoss': (boolean);
  'validateOnly': (boolean);
  'principal': (string);
  'host'?: (string);
  '_host'?: "host";
}
