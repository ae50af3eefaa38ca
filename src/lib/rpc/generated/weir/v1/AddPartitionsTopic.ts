// Original file: src/proto/weir/v1/admin.proto

import type { ReplicaList as _weir_v1_ReplicaList, ReplicaList__Output as _weir_v1_ReplicaList__Output } from '../../weir/v1/ReplicaList.ts';

export interface AddPartitionsTopic {
  'name'?: (string);
  'total'?: (number);
  'assignment'?: (_weir_v1_ReplicaList)[];
}

export interface AddPartitionsTopic__Output {
  'name': (string);
  'total': (number);
  'assignment': (_weir_v1_ReplicaList__Output)[];
}
