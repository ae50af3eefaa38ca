// Original file: src/proto/weir/v1/mirrors.proto

import type { MirrorListing as _weir_v1_MirrorListing, MirrorListing__Output as _weir_v1_MirrorListing__Output } from '../../weir/v1/MirrorListing.ts';
import type { MirrorProgress as _weir_v1_MirrorProgress, MirrorProgress__Output as _weir_v1_MirrorProgress__Output } from '../../weir/v1/MirrorProgress.ts';
import type { MirrorTopicStatus as _weir_v1_MirrorTopicStatus, MirrorTopicStatus__Output as _weir_v1_MirrorTopicStatus__Output } from '../../weir/v1/MirrorTopicStatus.ts';
import type { MirrorGroupStatus as _weir_v1_MirrorGroupStatus, MirrorGroupStatus__Output as _weir_v1_MirrorGroupStatus__Output } from '../../weir/v1/MirrorGroupStatus.ts';
import type { MirrorProblem as _weir_v1_MirrorProblem, MirrorProblem__Output as _weir_v1_MirrorProblem__Output } from '../../weir/v1/MirrorProblem.ts';

export interface DescribeMirrorResponse {
  'mirror'?: (_weir_v1_MirrorListing | null);
  'caughtUp'?: (boolean);
  'reason'?: (string);
  'progress'?: (_weir_v1_MirrorProgress | null);
  'topics'?: (_weir_v1_MirrorTopicStatus)[];
  'groups'?: (_weir_v1_MirrorGroupStatus)[];
  'problems'?: (_weir_v1_MirrorProblem)[];
  'warnings'?: (_weir_v1_MirrorProblem)[];
  'schemaVersions'?: (number);
  '_schemaVersions'?: "schemaVersions";
}

export interface DescribeMirrorResponse__Output {
  'mirror': (_weir_v1_MirrorListing__Output | null);
  'caughtUp': (boolean);
  'reason': (string);
  'progress': (_weir_v1_MirrorProgress__Output | null);
  'topics': (_weir_v1_MirrorTopicStatus__Output)[];
  'groups': (_weir_v1_MirrorGroupStatus__Output)[];
  'problems': (_weir_v1_MirrorProblem__Output)[];
  'warnings': (_weir_v1_MirrorProblem__Output)[];
  'schemaVersions'?: (number);
  '_schemaVersions'?: "schemaVersions";
}
