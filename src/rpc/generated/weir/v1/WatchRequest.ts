// Original file: proto/link.proto

import type { DamagedRange as _weir_v1_DamagedRange, DamagedRange__Output as _weir_v1_DamagedRange__Output } from '../../weir/v1/DamagedRange.ts';
import type { BrokerFile as _weir_v1_BrokerFile, BrokerFile__Output as _weir_v1_BrokerFile__Output } from '../../weir/v1/BrokerFile.ts';
import type { Long } from '@grpc/proto-loader';

export interface WatchRequest {
  'brokerId'?: (number);
  'brokerEpoch'?: (number | string | Long);
  'metadataOffset'?: (number | string | Long);
  'wantShutdown'?: (boolean);
  'wantFence'?: (boolean);
  'unreachable'?: (number)[];
  'full'?: (boolean);
  'replicasMax'?: (number);
  'failedReplicas'?: (number);
  'disconnected'?: (number)[];
  'acceptsParts'?: (boolean);
  'incarnationId'?: (string);
  'damaged'?: (_weir_v1_DamagedRange)[];
  'missesResponses'?: (boolean);
  'file'?: (_weir_v1_BrokerFile | null);
  '_incarnationId'?: "incarnationId";
  '_file'?: "file";
}

export interface WatchRequest__Output {
  'brokerId': (number);
  'brokerEpoch': (number);
  'metadataOffset': (number);
  'wantShutdown': (boolean);
  'wantFence': (boolean);
  'unreachable': (number)[];
  'full': (boolean);
  'replicasMax': (number);
  'failedReplicas': (number);
  'disconnected': (number)[];
  'acceptsParts': (boolean);
  'incarnationId'?: (string);
  'damaged': (_weir_v1_DamagedRange__Output)[];
  'missesResponses': (boolean);
  'file'?: (_weir_v1_BrokerFile__Output | null);
  '_incarnationId'?: "incarnationId";
  '_file'?: "file";
}
