// Original file: src/proto/weir/v1/internal/link.proto

import type { NodeEndpoint as _weir_v1_NodeEndpoint, NodeEndpoint__Output as _weir_v1_NodeEndpoint__Output } from '../../weir/v1/NodeEndpoint.ts';

export interface VoterList {
  'endpoints'?: (_weir_v1_NodeEndpoint)[];
}

export interface VoterList__Output {
  'endpoints': (_weir_v1_NodeEndpoint__Output)[];
}
