// Original file: src/proto/weir/v1/internal/link.proto

import type { StoredMirrorSource as _weir_v1_StoredMirrorSource, StoredMirrorSource__Output as _weir_v1_StoredMirrorSource__Output } from '../../weir/v1/StoredMirrorSource.ts';
import type { StoredMirrorSecrets as _weir_v1_StoredMirrorSecrets, StoredMirrorSecrets__Output as _weir_v1_StoredMirrorSecrets__Output } from '../../weir/v1/StoredMirrorSecrets.ts';

export interface StoredMirrorConnection {
  'source'?: (_weir_v1_StoredMirrorSource | null);
  'secrets'?: (_weir_v1_StoredMirrorSecrets | null);
}

export interface StoredMirrorConnection__Output {
  'source': (_weir_v1_StoredMirrorSource__Output | null);
  'secrets': (_weir_v1_StoredMirrorSecrets__Output | null);
}
