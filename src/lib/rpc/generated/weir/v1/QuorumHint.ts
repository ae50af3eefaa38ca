// Original file: src/proto/weir/v1/internal/replica.proto

import type { NodeEndpoint as _weir_v1_NodeEndpoint, NodeEndpoint__Output as _weir_v1_NodeEndpoint__Output } from '../../weir/v1/NodeEndpoint.ts';

export interface QuorumHint {
  'clusterId'?: (string);
  'voters'?: (_weir_v1_NodeEndpoint)[];
}

export interface QuorumHint__Output {
  'clusterId': (string);
  'voters': (_weir_v1_NodeEndpoint__Output)[];
}
