// Original file: src/proto/weir/v1/admin.proto

import type { DeletedTopicListing as _weir_v1_DeletedTopicListing, DeletedTopicListing__Output as _weir_v1_DeletedTopicListing__Output } from '../../weir/v1/DeletedTopicListing.ts';

export interface ListDeletedTopicsResponse {
  'topics'?: (_weir_v1_DeletedTopicListing)[];
}

export interface ListDeletedTopicsResponse__Output {
  'topics': (_weir_v1_DeletedTopicListing__Output)[];
}
