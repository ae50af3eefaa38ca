// Original file: src/proto/weir/v1/mirrors.proto

import type { MirrorSecrets as _weir_v1_MirrorSecrets, MirrorSecrets__Output as _weir_v1_MirrorSecrets__Output } from '../../weir/v1/MirrorSecrets.ts';

export interface MirrorRegistry {
  'url'?: (string);
  'username'?: (string);
  'ca'?: (string);
  'cert'?: (string);
  'secrets'?: (_weir_v1_MirrorSecrets | null);
}

export interface MirrorRegistry__Output {
  'url': (string);
  'username': (string);
  'ca': (string);
  'cert': (string);
  'secrets': (_weir_v1_MirrorSecrets__Output | null);
}
