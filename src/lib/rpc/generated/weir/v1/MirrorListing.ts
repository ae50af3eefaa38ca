// Original file: src/proto/weir/v1/mirrors.proto

import type { MirrorSource as _weir_v1_MirrorSource, MirrorSource__Output as _weir_v1_MirrorSource__Output } from '../../weir/v1/MirrorSource.ts';
import type { MirrorSettings as _weir_v1_MirrorSettings, MirrorSettings__Output as _weir_v1_MirrorSettings__Output } from '../../weir/v1/MirrorSettings.ts';

export interface MirrorListing {
  'name'?: (string);
  'state'?: (string);
  'sourceClusterId'?: (string);
  'source'?: (_weir_v1_MirrorSource | null);
  'settings'?: (_weir_v1_MirrorSettings | null);
  'managerId'?: (number);
  'copyingTopics'?: (number);
  'stoppedTopics'?: (number);
  'promotedTopics'?: (number);
  'schemaRegistryUrl'?: (string);
  '_schemaRegistryUrl'?: "schemaRegistryUrl";
}

export interface MirrorListing__Output {
  'name': (string);
  'state': (string);
  'sourceClusterId': (string);
  'source': (_weir_v1_MirrorSource__Output | null);
  'settings': (_weir_v1_MirrorSettings__Output | null);
  'managerId': (number);
  'copyingTopics': (number);
  'stoppedTopics': (number);
  'promotedTopics': (number);
  'schemaRegistryUrl'?: (string);
  '_schemaRegistryUrl'?: "schemaRegistryUrl";
}
