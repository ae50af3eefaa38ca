// Original file: src/proto/weir/v1/queues.proto

import type { ConfigEntry as _weir_v1_ConfigEntry, ConfigEntry__Output as _weir_v1_ConfigEntry__Output } from '../../weir/v1/ConfigEntry.ts';

export interface QueueSettings {
  'entries'?: (_weir_v1_ConfigEntry)[];
}

export interface QueueSettings__Output {
  'entries': (_weir_v1_ConfigEntry__Output)[];
}
