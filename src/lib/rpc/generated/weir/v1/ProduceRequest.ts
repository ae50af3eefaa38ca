// Original file: src/proto/weir/v1/data.proto

import type { ProducePartition as _weir_v1_ProducePartition, ProducePartition__Output as _weir_v1_ProducePartition__Output } from '../../weir/v1/ProducePartition.ts';
import type { Transaction as _weir_v1_Transaction, Transaction__Output as _weir_v1_Transaction__Output } from '../../weir/v1/Transaction.ts';

export interface ProduceRequest {
  'acks'?: (number);
  'timeoutMs'?: (number);
  'partitions'?: (_weir_v1_ProducePartition)[];
  'transaction'?: (_weir_v1_Transaction | null);
  'canWait'?: (boolean);
  '_transaction'?: "transaction";
  '_canWait'?: "canWait";
}

export interface ProduceRequest__Output {
  'acks': (number);
  'timeoutMs': (number);
  'partitions': (_weir_v1_ProducePartition__Output)[];
  'transaction'?: (_weir_v1_Transaction__Output | null);
  'canWait'?: (boolean);
  '_transaction'?: "transaction";
  '_canWait'?: "canWait";
}
