// Original file: src/proto/weir/v1/admin.proto

import type { BrokerShare as _weir_v1_BrokerShare, BrokerShare__Output as _weir_v1_BrokerShare__Output } from '../../weir/v1/BrokerShare.ts';

export interface PlannedBroker {
  'id'?: (number);
  'rack'?: (string);
  'host'?: (string);
  'before'?: (_weir_v1_BrokerShare | null);
  'after'?: (_weir_v1_BrokerShare | null);
}

export interface PlannedBroker__Output {
  'id': (number);
  'rack': (string);
  'host': (string);
  'before': (_weir_v1_BrokerShare__Output | null);
  'after': (_weir_v1_BrokerShare__Output | null);
}
