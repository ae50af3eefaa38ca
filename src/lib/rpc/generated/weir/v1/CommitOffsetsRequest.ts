// Original file: src/proto/weir/v1/groups.proto

import type { OffsetToCommit as _weir_v1_OffsetToCommit, OffsetToCommit__Output as _weir_v1_OffsetToCommit__Output } from '../../weir/v1/OffsetToCommit.ts';
import type { Transaction as _weir_v1_Transaction, Transaction__Output as _weir_v1_Transaction__Output } from '../../weir/v1/Transaction.ts';
import type { Long } from '@grpc/proto-loader';

export interface CommitOffsetsRequest {
  'group'?: (string);
  'memberId'?: (string);
  'partitions'?: (_weir_v1_OffsetToCommit)[];
  'transaction'?: (_weir_v1_Transaction | null);
  'sequence'?: (number | string | Long);
  '_transaction'?: "transaction";
  '_sequence'?: "sequence";
}

export interface CommitOffsetsRequest__Output {
  'group': (string);
  'memberId': (string);
  'partitions': (_weir_v1_OffsetToCommit__Output)[];
  'transaction'?: (_weir_v1_Transaction__Output | null);
  'sequence'?: (number);
  '_transaction'?: "transaction";
  '_sequence'?: "sequence";
}
