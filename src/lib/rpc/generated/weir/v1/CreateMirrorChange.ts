// Original file: src/proto/weir/v1/internal/link.proto

import type { StoredMirrorSource as _weir_v1_StoredMirrorSource, StoredMirrorSource__Output as _weir_v1_StoredMirrorSource__Output } from '../../weir/v1/StoredMirrorSource.ts';
import type { StoredMirrorSecrets as _weir_v1_StoredMirrorSecrets, StoredMirrorSecrets__Output as _weir_v1_StoredMirrorSecrets__Output } from '../../weir/v1/StoredMirrorSecrets.ts';
import type { StoredMirrorSettings as _weir_v1_StoredMirrorSettings, StoredMirrorSettings__Output as _weir_v1_StoredMirrorSettings__Output } from '../../weir/v1/StoredMirrorSettings.ts';
import type { StoredMirrorRegistry as _weir_v1_StoredMirrorRegistry, StoredMirrorRegistry__Output as _weir_v1_StoredMirrorRegistry__Output } from '../../weir/v1/StoredMirrorRegistry.ts';

export interface CreateMirrorChange {
  'source'?: (_weir_v1_StoredMirrorSource | null);
  'secrets'?: (_weir_v1_StoredMirrorSecrets | null);
  'sourceClusterId'?: (string);
  'settings'?: (_weir_v1_StoredMirrorSettings | null);
  'registry'?: (_weir_v1_StoredMirrorRegistry | null);
  'awaitsSchemas'?: (boolean);
  '_registry'?: "registry";
  '_awaitsSchemas'?: "awaitsSchemas";
}

export interface CreateMirrorChange__Output {
  'source': (_weir_v1_StoredMirrorSource__Output | null);
  'secrets': (_weir_v1_StoredMirrorSecrets__Output | null);
  'sourceClusterId': (string);
  'settings': (_weir_v1_StoredMirrorSettings__Output | null);
  'registry'?: (_weir_v1_StoredMirrorRegistry__Output | null);
  'awaitsSchemas'?: (boolean);
  '_registry'?: "registry";
  '_awaitsSchemas'?: "awaitsSchemas";
}
