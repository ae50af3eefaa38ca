// Original file: src/proto/weir/v1/mirrors.proto

import type { MirrorSource as _weir_v1_MirrorSource, MirrorSource__Output as _weir_v1_MirrorSource__Output } from '../../weir/v1/MirrorSource.ts';
import type { MirrorSecrets as _weir_v1_MirrorSecrets, MirrorSecrets__Output as _weir_v1_MirrorSecrets__Output } from '../../weir/v1/MirrorSecrets.ts';
import type { MirrorSettings as _weir_v1_MirrorSettings, MirrorSettings__Output as _weir_v1_MirrorSettings__Output } from '../../weir/v1/MirrorSettings.ts';
import type { MirrorRegistry as _weir_v1_MirrorRegistry, MirrorRegistry__Output as _weir_v1_MirrorRegistry__Output } from '../../weir/v1/MirrorRegistry.ts';

export interface CreateMirrorRequest {
  'name'?: (string);
  'source'?: (_weir_v1_MirrorSource | null);
  'secrets'?: (_weir_v1_MirrorSecrets | null);
  'settings'?: (_weir_v1_MirrorSettings | null);
  'dryRun'?: (boolean);
  'requestId'?: (string);
  'registry'?: (_weir_v1_MirrorRegistry | null);
  'skipSchemas'?: (boolean);
  '_registry'?: "registry";
  '_skipSchemas'?: "skipSchemas";
}

export interface CreateMirrorRequest__Output {
  'name': (string);
  'source': (_weir_v1_MirrorSource__Output | null);
  'secrets': (_weir_v1_MirrorSecrets__Output | null);
  'settings': (_weir_v1_MirrorSettings__Output | null);
  'dryRun': (boolean);
  'requestId': (string);
  'registry'?: (_weir_v1_MirrorRegistry__Output | null);
  'skipSchemas'?: (boolean);
  '_registry'?: "registry";
  '_skipSchemas'?: "skipSchemas";
}
