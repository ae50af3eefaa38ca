// Original file: src/proto/weir/v1/groups.proto

import type { CommittedOffset as _weir_v1_CommittedOffset, CommittedOffset__Output as _weir_v1_CommittedOffset__Output } from '../../weir/v1/CommittedOffset.ts';

export interface FetchOffsetsResponse {
  'partitions'?: (_weir_v1_CommittedOffset)[];
}

export interface FetchOffsetsResponse__Output {
  'partitions': (_weir_v1_CommittedOffset__Output)[];
}
