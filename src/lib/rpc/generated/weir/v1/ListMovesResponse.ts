// Original file: src/proto/weir/v1/admin.proto

import type { MoveListing as _weir_v1_MoveListing, MoveListing__Output as _weir_v1_MoveListing__Output } from '../../weir/v1/MoveListing.ts';

export interface ListMovesResponse {
  'moves'?: (_weir_v1_MoveListing)[];
  'more'?: (boolean);
  '_more'?: "more";
}

export interface ListMovesResponse__Output {
  'moves': (_weir_v1_MoveListing__Output)[];
  'more'?: (boolean);
  '_more'?: "more";
}
