// Original file: src/proto/weir/v1/internal/link.proto

import type { ConfigEntry as _weir_v1_ConfigEntry, ConfigEntry__Output as _weir_v1_ConfigEntry__Output } from '../../weir/v1/ConfigEntry.ts';

export interface BrokerFile {
  'settings'?: (_weir_v1_ConfigEntry)[];
}

export interface BrokerFile__Output {
  'settings': (_weir_v1_ConfigEntry__Output)[];
}
