// Original file: src/proto/weir/v1/admin.proto

import type { DecommissionedBrokers as _weir_v1_DecommissionedBrokers, DecommissionedBrokers__Output as _weir_v1_DecommissionedBrokers__Output } from '../../weir/v1/DecommissionedBrokers.ts';

export interface DecommissionBrokerRequest {
  'id'?: (number);
  'requestId'?: (string);
  'togetherWith'?: (_weir_v1_DecommissionedBrokers | null);
  'onlyIfStarted'?: (boolean);
  'host'?: (string);
  '_togetherWith'?: "togetherWith";
  '_onlyIfStarted'?: "onlyIfStarted";
  '_host'?: "host";
}

export interface DecommissionBrokerRequest__Output {
  'id': (number);
  'requestId': (string);
  'togetherWith'?: (_weir_v1_DecommissionedBrokers__Output | null);
  'onlyIfStarted'?: (boolean);
  'host'?: (string);
  '_togetherWith'?: "togetherWith";
  '_onlyIfStarted'?: "onlyIfStarted";
  '_host'?: "host";
}
