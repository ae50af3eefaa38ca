// Original file: proto/admin.proto

import type { StalledMoves as _weir_v1_StalledMoves, StalledMoves__Output as _weir_v1_StalledMoves__Output } from '../../weir/v1/StalledMoves.ts';

export interface ClusterHealth {
  'topics'?: (number);
  'partitions'?: (number);
  'leaderless'?: (number);
  'underReplicated'?: (number);
  'underMinIsr'?: (number);
  'open'?: (boolean);
  'unavailableInternalTopics'?: (string)[];
  'stalledMoves'?: (_weir_v1_StalledMoves)[];
  'imbalance'?: (string);
  'cleanupPaused'?: (boolean);
  '_cleanupPaused'?: "cleanupPaused";
  '_imbalance'?: "imbalance";
}

export interface ClusterHealth__Output {
  'topics': (number);
  'partitions': (number);
  'leaderless': (number);
  'underReplicated': (number);
  'underMinIsr': (number);
  'open': (boolean);
  'unavailableInternalTopics': (string)[];
  'stalledMoves': (_weir_v1_StalledMoves__Output)[];
  'imbalance'?: (string);
  'cleanupPaused'?: (boolean);
  '_cleanupPaused'?: "cleanupPaused";
  '_imbalance'?: "imbalance";
}
