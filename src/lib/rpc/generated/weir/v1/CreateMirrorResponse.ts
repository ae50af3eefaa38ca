// Original file: src/proto/weir/v1/mirrors.proto

import type { MirrorPlannedTopic as _weir_v1_MirrorPlannedTopic, MirrorPlannedTopic__Output as _weir_v1_MirrorPlannedTopic__Output } from '../../weir/v1/MirrorPlannedTopic.ts';
import type { MirrorProblem as _weir_v1_MirrorProblem, MirrorProblem__Output as _weir_v1_MirrorProblem__Output } from '../../weir/v1/MirrorProblem.ts';

export interface CreateMirrorResponse {
  'sourceClusterId'?: (string);
  'topics'?: (_weir_v1_MirrorPlannedTopic)[];
  'groups'?: (string)[];
  'acls'?: (number);
  'problems'?: (_weir_v1_MirrorProblem)[];
  'warnings'?: (_weir_v1_MirrorProblem)[];
  'schemaVersions'?: (number);
  '_schemaVersions'?: "schemaVersions";
}

export interface CreateMirrorResponse__Output {
  'sourceClusterId': (string);
  'topics': (_weir_v1_MirrorPlannedTopic__Output)[];
  'groups': (string)[];
  'acls': (number);
  'problems': (_weir_v1_MirrorProblem__Output)[];
  'warnings': (_weir_v1_MirrorProblem__Output)[];
  'schemaVersions'?: (number);
  '_schemaVersions'?: "schemaVersions";
}
