// Original file: src/proto/weir/v1/mirrors.proto

import type { MirrorListing as _weir_v1_MirrorListing, MirrorListing__Output as _weir_v1_MirrorListing__Output } from '../../weir/v1/MirrorListing.ts';

export interface ListMirrorsResponse {
  'mirrors'?: (_weir_v1_MirrorListing)[];
}

export interface ListMirrorsResponse__Output {
  'mirrors': (_weir_v1_MirrorListing__Output)[];
}
