// Original file: src/proto/weir/v1/mirrors.proto

import type { MirrorProblem as _weir_v1_MirrorProblem, MirrorProblem__Output as _weir_v1_MirrorProblem__Output } from '../../weir/v1/MirrorProblem.ts';

export interface PromoteMirrorResponse {
  'promoted'?: (boolean);
  'topics'?: (string)[];
  'blockers'?: (_weir_v1_MirrorProblem)[];
  'warnings'?: (_weir_v1_MirrorProblem)[];
}

export interface PromoteMirrorResponse__Output {
  'promoted': (boolean);
  'topics': (string)[];
  'blockers': (_weir_v1_MirrorProblem__Output)[];
  'warnings': (_weir_v1_MirrorProblem__Output)[];
}
