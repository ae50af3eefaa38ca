// Original file: src/proto/weir/v1/data.proto

import type { ConfigEntry as _weir_v1_ConfigEntry, ConfigEntry__Output as _weir_v1_ConfigEntry__Output } from '../../weir/v1/ConfigEntry.ts';

export interface PreviewRetentionRequest {
  'topic'?: (string);
  'thisBroker'?: (boolean);
  'set'?: (_weir_v1_ConfigEntry)[];
  'unset'?: (string)[];
  'brokerId'?: (number);
  '_brokerId'?: "brokerId";
}

export interface PreviewRetentionRequest__Output {
  'topic': (string);
  'thisBroker': (boolean);
  'set': (_weir_v1_ConfigEntry__Output)[];
  'unset': (string)[];
  'brokerId'?: (number);
  '_brokerId'?: "brokerId";
}
