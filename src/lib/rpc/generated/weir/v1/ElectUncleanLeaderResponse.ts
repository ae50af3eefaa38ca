// Original file: src/proto/weir/v1/admin.proto

import type { ElectionLoss as _weir_v1_ElectionLoss, ElectionLoss__Output as _weir_v1_ElectionLoss__Output } from '../../weir/v1/ElectionLoss.ts';
import type { ComparedReplica as _weir_v1_ComparedReplica, ComparedReplica__Output as _weir_v1_ComparedReplica__Output } from '../../weir/v1/ComparedReplica.ts';

export interface ElectUncleanLeaderResponse {
  'leader'?: (number);
  'loss'?: (_weir_v1_ElectionLoss | null);
  'replicas'?: (_weir_v1_ComparedReplica)[];
}

export interface ElectUncleanLeaderResponse__Output {
  'leader': (number);
  'loss': (_weir_v1_ElectionLoss__Output | null);
  'replicas': (_weir_v1_ComparedReplica__Output)[];
}
