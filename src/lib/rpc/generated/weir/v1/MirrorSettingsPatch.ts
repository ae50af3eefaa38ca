// Original file: src/proto/weir/v1/internal/link.proto

import type { StoredNameFilter as _weir_v1_StoredNameFilter, StoredNameFilter__Output as _weir_v1_StoredNameFilter__Output } from '../../weir/v1/StoredNameFilter.ts';
import type { Long } from '@grpc/proto-loader';

export interface MirrorSettingsPatch {
  'topics'?: (_weir_v1_StoredNameFilter | null);
  'groups'?: (_weir_v1_StoredNameFilter | null);
  'copyAcls'?: (boolean);
  'bytesPerSecond'?: (number | string | Long);
  'replicationFactor'?: (number);
  'addTopics'?: (_weir_v1_StoredNameFilter | null);
  'addGroups'?: (_weir_v1_StoredNameFilter | null);
  '_copyAcls'?: "copyAcls";
  '_bytesPerSecond'?: "bytesPerSecond";
  '_replicationFactor'?: "replicationFactor";
  '_addTopics'?: "addTopics";
  '_addGroups'?: "addGroups";
}

export interface MirrorSettingsPatch__Output {
  'topics': (_weir_v1_StoredNameFilter__Output | null);
  'groups': (_weir_v1_StoredNameFilter__Output | null);
  'copyAcls'?: (boolean);
  'bytesPerSecond'?: (number);
  'replicationFactor'?: (number);
  'addTopics'?: (_weir_v1_StoredNameFilter__Output | null);
  'addGroups'?: (_weir_v1_StoredNameFilter__Output | null);
  '_copyAcls'?: "copyAcls";
  '_bytesPerSecond'?: "bytesPerSecond";
  '_replicationFactor'?: "replicationFactor";
  '_addTopics'?: "addTopics";
  '_addGroups'?: "addGroups";
}
