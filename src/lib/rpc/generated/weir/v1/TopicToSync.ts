// Original file: src/proto/weir/v1/internal/link.proto

import type { ConfigEntry as _weir_v1_ConfigEntry, ConfigEntry__Output as _weir_v1_ConfigEntry__Output } from '../../weir/v1/ConfigEntry.ts';
import type { Long } from '@grpc/proto-loader';

export interface TopicToSync {
  'name'?: (string);
  'sourceTopicId'?: (string);
  'startOffsets'?: (number | string | Long)[];
  'configs'?: (_weir_v1_ConfigEntry)[];
}

export interface TopicToSync__Output {
  'name': (string);
  'sourceTopicId': (string);
  'startOffsets': (number)[];
  'configs': (_weir_v1_ConfigEntry__Output)[];
}
