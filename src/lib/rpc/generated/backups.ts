import type * as grpc from '@grpc/grpc-js';
import type { MessageTypeDefinition } from '@grpc/proto-loader';

import type { BackupDamage as _weir_v1_BackupDamage, BackupDamage__Output as _weir_v1_BackupDamage__Output } from './weir/v1/BackupDamage.ts';
import type { BackupProblem as _weir_v1_BackupProblem, BackupProblem__Output as _weir_v1_BackupProblem__Output } from './weir/v1/BackupProblem.ts';
import type { BackupsClient as _weir_v1_BackupsClient, BackupsDefinition as _weir_v1_BackupsDefinition } from './weir/v1/Backups.ts';
import type { DescribeBackupRequest as _weir_v1_DescribeBackupRequest, DescribeBackupRequest__Output as _weir_v1_DescribeBackupRequest__Output } from './weir/v1/DescribeBackupRequest.ts';
import type { DescribeBackupResponse as _weir_v1_DescribeBackupResponse, DescribeBackupResponse__Output as _weir_v1_DescribeBackupResponse__Output } from './weir/v1/DescribeBackupResponse.ts';
import type { DescribeRestoreRequest as _weir_v1_DescribeRestoreRequest, DescribeRestoreRequest__Output as _weir_v1_DescribeRestoreRequest__Output } from './weir/v1/DescribeRestoreRequest.ts';
import type { DescribeRestoreResponse as _weir_v1_DescribeRestoreResponse, DescribeRestoreResponse__Output as _weir_v1_DescribeRestoreResponse__Output } from './weir/v1/DescribeRestoreResponse.ts';
import type { EarlierArchive as _weir_v1_EarlierArchive, EarlierArchive__Output as _weir_v1_EarlierArchive__Output } from './weir/v1/EarlierArchive.ts';
import type { ProbeBucketRequest as _weir_v1_ProbeBucketRequest, ProbeBucketRequest__Output as _weir_v1_ProbeBucketRequest__Output } from './weir/v1/ProbeBucketRequest.ts';
import type { ProbeBucketResponse as _weir_v1_ProbeBucketResponse, ProbeBucketResponse__Output as _weir_v1_ProbeBucketResponse__Output } from './weir/v1/ProbeBucketResponse.ts';
import type { RestoreClusterRequest as _weir_v1_RestoreClusterRequest, RestoreClusterRequest__Output as _weir_v1_RestoreClusterRequest__Output } from './weir/v1/RestoreClusterRequest.ts';
import type { RestoreClusterResponse as _weir_v1_RestoreClusterResponse, RestoreClusterResponse__Output as _weir_v1_RestoreClusterResponse__Output } from './weir/v1/RestoreClusterResponse.ts';
import type { RestorePointSummary as _weir_v1_RestorePointSummary, RestorePointSummary__Output as _weir_v1_RestorePointSummary__Output } from './weir/v1/RestorePointSummary.ts';
import type { RestoreTopicRequest as _weir_v1_RestoreTopicRequest, RestoreTopicRequest__Output as _weir_v1_RestoreTopicRequest__Output } from './weir/v1/RestoreTopicRequest.ts';
import type { RestoredTopic as _weir_v1_RestoredTopic, RestoredTopic__Output as _weir_v1_RestoredTopic__Output } from './weir/v1/RestoredTopic.ts';
import type { VerifyBackupRequest as _weir_v1_VerifyBackupRequest, VerifyBackupRequest__Output as _weir_v1_VerifyBackupRequest__Output } from './weir/v1/VerifyBackupRequest.ts';
import type { VerifyBackupResponse as _weir_v1_VerifyBackupResponse, VerifyBackupResponse__Output as _weir_v1_VerifyBackupResponse__Output } from './weir/v1/VerifyBackupResponse.ts';

type SubtypeConstructor<Constructor extends new (...args: any) => any, Subtype> = {
  new(...args: ConstructorParameters<Constructor>): Subtype;
};

export interface ProtoGrpcType {
  weir: {
    v1: {
      BackupDamage: MessageTypeDefinition<_weir_v1_BackupDamage, _weir_v1_BackupDamage__Output>
      BackupProblem: MessageTypeDefinition<_weir_v1_BackupProblem, _weir_v1_BackupProblem__Output>
      Backups: SubtypeConstructor<typeof grpc.Client, _weir_v1_BackupsClient> & { service: _weir_v1_BackupsDefinition }
      DescribeBackupRequest: MessageTypeDefinition<_weir_v1_DescribeBackupRequest, _weir_v1_DescribeBackupRequest__Output>
      DescribeBackupResponse: MessageTypeDefinition<_weir_v1_DescribeBackupResponse, _weir_v1_DescribeBackupResponse__Output>
      DescribeRestoreRequest: MessageTypeDefinition<_weir_v1_DescribeRestoreRequest, _weir_v1_DescribeRestoreRequest__Output>
      DescribeRestoreResponse: MessageTypeDefinition<_weir_v1_DescribeRestoreResponse, _weir_v1_DescribeRestoreResponse__Output>
      EarlierArchive: MessageTypeDefinition<_weir_v1_EarlierArchive, _weir_v1_EarlierArchive__Output>
      ProbeBucketRequest: MessageTypeDefinition<_weir_v1_ProbeBucketRequest, _weir_v1_ProbeBucketRequest__Output>
      ProbeBucketResponse: MessageTypeDefinition<_weir_v1_ProbeBucketResponse, _weir_v1_ProbeBucketResponse__Output>
      RestoreClusterRequest: MessageTypeDefinition<_weir_v1_RestoreClusterRequest, _weir_v1_RestoreClusterRequest__Output>
      RestoreClusterResponse: MessageTypeDefinition<_weir_v1_RestoreClusterResponse, _weir_v1_RestoreClusterResponse__Output>
      RestorePointSummary: MessageTypeDefinition<_weir_v1_RestorePointSummary, _weir_v1_RestorePointSummary__Output>
      RestoreTopicRequest: MessageTypeDefinition<_weir_v1_RestoreTopicRequest, _weir_v1_RestoreTopicRequest__Output>
      RestoredTopic: MessageTypeDefinition<_weir_v1_RestoredTopic, _weir_v1_RestoredTopic__Output>
      VerifyBackupRequest: MessageTypeDefinition<_weir_v1_VerifyBackupRequest, _weir_v1_VerifyBackupRequest__Output>
      VerifyBackupResponse: MessageTypeDefinition<_weir_v1_VerifyBackupResponse, _weir_v1_VerifyBackupResponse__Output>
    }
  }
}

