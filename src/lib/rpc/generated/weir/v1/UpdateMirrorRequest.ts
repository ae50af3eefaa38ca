// Original file: src/proto/weir/v1/mirrors.proto

import type { MirrorSource as _weir_v1_MirrorSource, MirrorSource__Output as _weir_v1_MirrorSource__Output } from '../../weir/v1/MirrorSource.ts';
import type { MirrorSecrets as _weir_v1_MirrorSecrets, MirrorSecrets__Output as _weir_v1_MirrorSecrets__Output } from '../../weir/v1/MirrorSecrets.ts';
import type { MirrorFilter as _weir_v1_MirrorFilter, MirrorFilter__Output as _weir_v1_MirrorFilter__Output } from '../../weir/v1/MirrorFilter.ts';
import type { MirrorRegistry as _weir_v1_MirrorRegistry, MirrorRegistry__Output as _weir_v1_MirrorRegistry__Output } from '../../weir/v1/MirrorRegistry.ts';
import type { Long } from '@grpc/proto-loader';

export interface UpdateMirrorRequest {
  'name'?: (string);
  'source'?: (_weir_v1_MirrorSource | null);
  'secrets'?: (_weir_v1_MirrorSecrets | null);
  'topics'?: (_weir_v1_MirrorFilter | null);
  'groups'?: (_weir_v1_MirrorFilter | null);
  'copyAcls'?: (boolean);
  'bytesPerSecond'?: (number | string | Long);
  'replicationFactor'?: (number);
  'registry'?: (_weir_v1_MirrorRegistry | null);
  'addTopics'?: (_weir_v1_MirrorFilter | null);
  'addGroups'?: (_weir_v1_MirrorFilter | null);
  '_copyAcls'?: "copyAcls";
  '_bytesPerSecond'?: "bytesPerSecond";
  '_replicationFactor'?: "replicationFactor";
  '_registry'?: "registry";
  '_addTopics'?: "addTopics";
  '_addGroups'?: "addGroups";
}

export interface UpdateMirrorRequest__Output {
  'name': (string);
  'source': (_weir_v1_MirrorSource__Output | null);
  'secrets': (_weir_v1_MirrorSecrets__Output | null);
  'topics': (_weir_v1_MirrorFilter__Output | null);
  'groups': (_weir_v1_MirrorFilter__Output | null);
  'copyAcls'?: (boolean);
  'bytesPerSecond'?: (number);
  'replicationFactor'?: (number);
  'registry'?: (_weir_v1_MirrorRegistry__Output | null);
  'addTopics'?: (_weir_v1_MirrorFilter__Output | null);
  'addGroups'?: (_weir_v1_MirrorFilter__Output | null);
  '_copyAcls'?: "copyAcls";
  '_bytesPerSecond'?: "bytesPerSecond";
  '_replicationFactor'?: "replicationFactor";
  '_registry'?: "registry";
  '_addTopics'?: "addTopics";
  '_addGroups'?: "addGroups";
}
