// Original file: src/proto/weir/v1/internal/link.proto

import type { StoredMirrorConnection as _weir_v1_StoredMirrorConnection, StoredMirrorConnection__Output as _weir_v1_StoredMirrorConnection__Output } from '../../weir/v1/StoredMirrorConnection.ts';
import type { StoredMirrorSettings as _weir_v1_StoredMirrorSettings, StoredMirrorSettings__Output as _weir_v1_StoredMirrorSettings__Output } from '../../weir/v1/StoredMirrorSettings.ts';
import type { StoredMirrorRegistry as _weir_v1_StoredMirrorRegistry, StoredMirrorRegistry__Output as _weir_v1_StoredMirrorRegistry__Output } from '../../weir/v1/StoredMirrorRegistry.ts';
import type { MirrorSettingsPatch as _weir_v1_MirrorSettingsPatch, MirrorSettingsPatch__Output as _weir_v1_MirrorSettingsPatch__Output } from '../../weir/v1/MirrorSettingsPatch.ts';

export interface UpdateMirrorChange {
  'connection'?: (_weir_v1_StoredMirrorConnection | null);
  'settings'?: (_weir_v1_StoredMirrorSettings | null);
  'registry'?: (_weir_v1_StoredMirrorRegistry | null);
  'patch'?: (_weir_v1_MirrorSettingsPatch | null);
  '_registry'?: "registry";
  '_patch'?: "patch";
}

export interface UpdateMirrorChange__Output {
  'connection': (_weir_v1_StoredMirrorConnection__Output | null);
  'settings': (_weir_v1_StoredMirrorSettings__Output | null);
  'registry'?: (_weir_v1_StoredMirrorRegistry__Output | null);
  'patch'?: (_weir_v1_MirrorSettingsPatch__Output | null);
  '_registry'?: "registry";
  '_patch'?: "patch";
}
