// Original file: src/proto/weir/v1/admin.proto

import type { DamagedRange as _weir_v1_DamagedRange, DamagedRange__Output as _weir_v1_DamagedRange__Output } from '../../weir/v1/DamagedRange.ts';
import type { Long } from '@grpc/proto-loader';

export interface BrokerDescription {
  'id'?: (number);
  'address'?: (string);
  'rack'?: (string);
  'brokerEpoch'?: (number | string | Long);
  'state'?: (string);
  'leads'?: (number);
  'replicas'?: (number);
  'metadataOffset'?: (number | string | Long);
  'httpAddress'?: (string);
  'kafkaAddress'?: (string);
  'full'?: (boolean);
  'failedReplicas'?: (number);
  'damaged'?: (_weir_v1_DamagedRange)[];
  'version'?: (string);
  'maxFeatureLevel'?: (number);
  'diskHung'?: (boolean);
  'host'?: (string);
  'standby'?: (boolean);
  'displacedReplicas'?: (number);
  '_version'?: "version";
  '_maxFeatureLevel'?: "maxFeatureLevel";
  '_diskHung'?: "diskHung";
  '_host'?: "host";
  '_standby'?: "standby";
  '_displacedReplicas'?: "displacedReplicas";
}

export interface BrokerDescription__Output {
  'id': (number);
  'address': (string);
  'rack': (string);
  'brokerEpoch': (number);
  'state': (string);
  'leads': (number);
  'replicas': (number);
  'metadataOffset': (number);
  'httpAddress': (string);
  'kafkaAddress': (string);
  'full': (boolean);
  'failedReplicas': (number);
  'damaged': (_weir_v1_DamagedRange__Output)[];
  'version'?: (string);
  'maxFeatureLevel'?: (number);
  'diskHung'?: (boolean);
  'host'?: (string);
  'standby'?: (boolean);
  'displacedReplicas'?: (number);
  '_version'?: "version";
  '_maxFeatureLevel'?: "maxFeatureLevel";
  '_diskHung'?: "diskHung";
  '_host'?: "host";
  '_standby'?: "standby";
  '_displacedReplicas'?: "displacedReplicas";
}
