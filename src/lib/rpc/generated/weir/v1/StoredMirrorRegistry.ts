// Original file: src/proto/weir/v1/internal/link.proto

import type { StoredMirrorSecrets as _weir_v1_StoredMirrorSecrets, StoredMirrorSecrets__Output as _weir_v1_StoredMirrorSecrets__Output } from '../../weir/v1/StoredMirrorSecrets.ts';

export interface StoredMirrorRegistry {
  'url'?: (string);
  'username'?: (string);
  'ca'?: (string);
  'cert'?: (string);
  'secrets'?: (_weir_v1_StoredMirrorSecrets | null);
}

export interface StoredMirrorRegistry__Output {
  'url': (string);
  'username': (string);
  'ca': (string);
  'cert': (string);
  'secrets': (_weir_v1_StoredMirrorSecrets__Output | null);
}
