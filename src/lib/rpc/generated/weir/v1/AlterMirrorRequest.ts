// Original file: src/proto/weir/v1/internal/link.proto

import type { CreateMirrorChange as _weir_v1_CreateMirrorChange, CreateMirrorChange__Output as _weir_v1_CreateMirrorChange__Output } from '../../weir/v1/CreateMirrorChange.ts';
import type { UpdateMirrorChange as _weir_v1_UpdateMirrorChange, UpdateMirrorChange__Output as _weir_v1_UpdateMirrorChange__Output } from '../../weir/v1/UpdateMirrorChange.ts';
import type { PauseMirrorChange as _weir_v1_PauseMirrorChange, PauseMirrorChange__Output as _weir_v1_PauseMirrorChange__Output } from '../../weir/v1/PauseMirrorChange.ts';
import type { RemoveMirrorChange as _weir_v1_RemoveMirrorChange, RemoveMirrorChange__Output as _weir_v1_RemoveMirrorChange__Output } from '../../weir/v1/RemoveMirrorChange.ts';
import type { SyncTopicsChange as _weir_v1_SyncTopicsChange, SyncTopicsChange__Output as _weir_v1_SyncTopicsChange__Output } from '../../weir/v1/SyncTopicsChange.ts';
import type { SyncAclsChange as _weir_v1_SyncAclsChange, SyncAclsChange__Output as _weir_v1_SyncAclsChange__Output } from '../../weir/v1/SyncAclsChange.ts';
import type { StopTopicsChange as _weir_v1_StopTopicsChange, StopTopicsChange__Output as _weir_v1_StopTopicsChange__Output } from '../../weir/v1/StopTopicsChange.ts';
import type { ResumeTopicsChange as _weir_v1_ResumeTopicsChange, ResumeTopicsChange__Output as _weir_v1_ResumeTopicsChange__Output } from '../../weir/v1/ResumeTopicsChange.ts';
import type { PromoteTopicsChange as _weir_v1_PromoteTopicsChange, PromoteTopicsChange__Output as _weir_v1_PromoteTopicsChange__Output } from '../../weir/v1/PromoteTopicsChange.ts';
import type { MarkPartitionChange as _weir_v1_MarkPartitionChange, MarkPartitionChange__Output as _weir_v1_MarkPartitionChange__Output } from '../../weir/v1/MarkPartitionChange.ts';
import type { FollowSchemasChange as _weir_v1_FollowSchemasChange, FollowSchemasChange__Output as _weir_v1_FollowSchemasChange__Output } from '../../weir/v1/FollowSchemasChange.ts';
import type { Long } from '@grpc/proto-loader';

export interface AlterMirrorRequest {
  'brokerId'?: (number);
  'brokerEpoch'?: (number | string | Long);
  'name'?: (string);
  'requestId'?: (string);
  'validateOnly'?: (boolean);
  'principal'?: (string);
  'host'?: (string);
  'create'?: (_weir_v1_CreateMirrorChange | null);
  'update'?: (_weir_v1_UpdateMirrorChange | null);
  'setPaused'?: (_weir_v1_PauseMirrorChange | null);
  'remove'?: (_weir_v1_RemoveMirrorChange | null);
  'syncTopics'?: (_weir_v1_SyncTopicsChange | null);
  'syncAcls'?: (_weir_v1_SyncAclsChange | null);
  'stopTopics'?: (_weir_v1_StopTopicsChange | null);
  'resumeTopics'?: (_weir_v1_ResumeTopicsChange | null);
  'promote'?: (_weir_v1_PromoteTopicsChange | null);
  'markPartition'?: (_weir_v1_MarkPartitionChange | null);
  'followSchemas'?: (_weir_v1_FollowSchemasChange | null);
  '_principal'?: "principal";
  '_host'?: "host";
  'change'?: "create"|"update"|"setPaused"|"remove"|"syncTopics"|"syncAcls"|"stopTopics"|"resumeTopics"|"promote"|"markPartition"|"followSchemas";
}

export interface AlterMirrorRequest__Output {
  'brokerId': (number);
  'brokerEpoch': (number);
  'name': (string);
  'requestId': (string);
  'validateOnly': (boolean);
  'principal'?: (string);
  'host'?: (string);
  'create'?: (_weir_v1_CreateMirrorChange__Output | null);
  'update'?: (_weir_v1_UpdateMirrorChange__Output | null);
  'setPaused'?: (_weir_v1_PauseMirrorChange__Output | null);
  'remove'?: (_weir_v1_RemoveMirrorChange__Output | null);
  'syncTopics'?: (_weir_v1_SyncTopicsChange__Output | null);
  'syncAcls'?: (_weir_v1_SyncAclsChange__Output | null);
  'stopTopics'?: (_weir_v1_StopTopicsChange__Output | null);
  'resumeTopics'?: (_weir_v1_ResumeTopicsChange__Output | null);
  'promote'?: (_weir_v1_PromoteTopicsChange__Output | null);
  'markPartition'?: (_weir_v1_MarkPartitionChange__Output | null);
  'followSchemas'?: (_weir_v1_FollowSchemasChange__Output | null);
  '_principal'?: "principal";
  '_host'?: "host";
  'change'?: "create"|"update"|"setPaused"|"remove"|"syncTopics"|"syncAcls"|"stopTopics"|"resumeTopics"|"promote"|"markPartition"|"followSchemas";
}
