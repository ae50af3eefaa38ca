import type * as grpc from '@grpc/grpc-js';
import type { MessageTypeDefinition } from '@grpc/proto-loader';

import type { CreateMirrorRequest as _weir_v1_CreateMirrorRequest, CreateMirrorRequest__Output as _weir_v1_CreateMirrorRequest__Output } from './weir/v1/CreateMirrorRequest.ts';
import type { CreateMirrorResponse as _weir_v1_CreateMirrorResponse, CreateMirrorResponse__Output as _weir_v1_CreateMirrorResponse__Output } from './weir/v1/CreateMirrorResponse.ts';
import type { DeleteMirrorRequest as _weir_v1_DeleteMirrorRequest, DeleteMirrorRequest__Output as _weir_v1_DeleteMirrorRequest__Output } from './weir/v1/DeleteMirrorRequest.ts';
import type { DeleteMirrorResponse as _weir_v1_DeleteMirrorResponse, DeleteMirrorResponse__Output as _weir_v1_DeleteMirrorResponse__Output } from './weir/v1/DeleteMirrorResponse.ts';
import type { DescribeMirrorRequest as _weir_v1_DescribeMirrorRequest, DescribeMirrorRequest__Output as _weir_v1_DescribeMirrorRequest__Output } from './weir/v1/DescribeMirrorRequest.ts';
import type { DescribeMirrorResponse as _weir_v1_DescribeMirrorResponse, DescribeMirrorResponse__Output as _weir_v1_DescribeMirrorResponse__Output } from './weir/v1/DescribeMirrorResponse.ts';
import type { ListMirrorsRequest as _weir_v1_ListMirrorsRequest, ListMirrorsRequest__Output as _weir_v1_ListMirrorsRequest__Output } from './weir/v1/ListMirrorsRequest.ts';
import type { ListMirrorsResponse as _weir_v1_ListMirrorsResponse, ListMirrorsResponse__Output as _weir_v1_ListMirrorsResponse__Output } from './weir/v1/ListMirrorsResponse.ts';
import type { MirrorDifference as _weir_v1_MirrorDifference, MirrorDifference__Output as _weir_v1_MirrorDifference__Output } from './weir/v1/MirrorDifference.ts';
import type { MirrorFilter as _weir_v1_MirrorFilter, MirrorFilter__Output as _weir_v1_MirrorFilter__Output } from './weir/v1/MirrorFilter.ts';
import type { MirrorGroupStatus as _weir_v1_MirrorGroupStatus, MirrorGroupStatus__Output as _weir_v1_MirrorGroupStatus__Output } from './weir/v1/MirrorGroupStatus.ts';
import type { MirrorListing as _weir_v1_MirrorListing, MirrorListing__Output as _weir_v1_MirrorListing__Output } from './weir/v1/MirrorListing.ts';
import type { MirrorPartitionStatus as _weir_v1_MirrorPartitionStatus, MirrorPartitionStatus__Output as _weir_v1_MirrorPartitionStatus__Output } from './weir/v1/MirrorPartitionStatus.ts';
import type { MirrorPlannedTopic as _weir_v1_MirrorPlannedTopic, MirrorPlannedTopic__Output as _weir_v1_MirrorPlannedTopic__Output } from './weir/v1/MirrorPlannedTopic.ts';
import type { MirrorProblem as _weir_v1_MirrorProblem, MirrorProblem__Output as _weir_v1_MirrorProblem__Output } from './weir/v1/MirrorProblem.ts';
import type { MirrorProgress as _weir_v1_MirrorProgress, MirrorProgress__Output as _weir_v1_MirrorProgress__Output } from './weir/v1/MirrorProgress.ts';
import type { MirrorRegistry as _weir_v1_MirrorRegistry, MirrorRegistry__Output as _weir_v1_MirrorRegistry__Output } from './weir/v1/MirrorRegistry.ts';
import type { MirrorSecrets as _weir_v1_MirrorSecrets, MirrorSecrets__Output as _weir_v1_MirrorSecrets__Output } from './weir/v1/MirrorSecrets.ts';
import type { MirrorSettings as _weir_v1_MirrorSettings, MirrorSettings__Output as _weir_v1_MirrorSettings__Output } from './weir/v1/MirrorSettings.ts';
import type { MirrorSource as _weir_v1_MirrorSource, MirrorSource__Output as _weir_v1_MirrorSource__Output } from './weir/v1/MirrorSource.ts';
import type { MirrorTopicStatus as _weir_v1_MirrorTopicStatus, MirrorTopicStatus__Output as _weir_v1_MirrorTopicStatus__Output } from './weir/v1/MirrorTopicStatus.ts';
import type { MirrorsClient as _weir_v1_MirrorsClient, MirrorsDefinition as _weir_v1_MirrorsDefinition } from './weir/v1/Mirrors.ts';
import type { PauseMirrorRequest as _weir_v1_PauseMirrorRequest, PauseMirrorRequest__Output as _weir_v1_PauseMirrorRequest__Output } from './weir/v1/PauseMirrorRequest.ts';
import type { PauseMirrorResponse as _weir_v1_PauseMirrorResponse, PauseMirrorResponse__Output as _weir_v1_PauseMirrorResponse__Output } from './weir/v1/PauseMirrorResponse.ts';
import type { PromoteMirrorRequest as _weir_v1_PromoteMirrorRequest, PromoteMirrorRequest__Output as _weir_v1_PromoteMirrorRequest__Output } from './weir/v1/PromoteMirrorRequest.ts';
import type { PromoteMirrorResponse as _weir_v1_PromoteMirrorResponse, PromoteMirrorResponse__Output as _weir_v1_PromoteMirrorResponse__Output } from './weir/v1/PromoteMirrorResponse.ts';
import type { ResumeMirrorRequest as _weir_v1_ResumeMirrorRequest, ResumeMirrorRequest__Output as _weir_v1_ResumeMirrorRequest__Output } from './weir/v1/ResumeMirrorRequest.ts';
import type { ResumeMirrorResponse as _weir_v1_ResumeMirrorResponse, ResumeMirrorResponse__Output as _weir_v1_ResumeMirrorResponse__Output } from './weir/v1/ResumeMirrorResponse.ts';
import type { UpdateMirrorRequest as _weir_v1_UpdateMirrorRequest, UpdateMirrorRequest__Output as _weir_v1_UpdateMirrorRequest__Output } from './weir/v1/UpdateMirrorRequest.ts';
import type { UpdateMirrorResponse as _weir_v1_UpdateMirrorResponse, UpdateMirrorResponse__Output as _weir_v1_UpdateMirrorResponse__Output } from './weir/v1/UpdateMirrorResponse.ts';
import type { VerifyMirrorRequest as _weir_v1_VerifyMirrorRequest, VerifyMirrorRequest__Output as _weir_v1_VerifyMirrorRequest__Output } from './weir/v1/VerifyMirrorRequest.ts';
import type { VerifyMirrorResponse as _weir_v1_VerifyMirrorResponse, VerifyMirrorResponse__Output as _weir_v1_VerifyMirrorResponse__Output } from './weir/v1/VerifyMirrorResponse.ts';

type SubtypeConstructor<Constructor extends new (...args: any) => any, Subtype> = {
  new(...args: ConstructorParameters<Constructor>): Subtype;
};

export interface ProtoGrpcType {
  weir: {
    v1: {
      CreateMirrorRequest: MessageTypeDefinition<_weir_v1_CreateMirrorRequest, _weir_v1_CreateMirrorRequest__Output>
      CreateMirrorResponse: MessageTypeDefinition<_weir_v1_CreateMirrorResponse, _weir_v1_CreateMirrorResponse__Output>
      DeleteMirrorRequest: MessageTypeDefinition<_weir_v1_DeleteMirrorRequest, _weir_v1_DeleteMirrorRequest__Output>
      DeleteMirrorResponse: MessageTypeDefinition<_weir_v1_DeleteMirrorResponse, _weir_v1_DeleteMirrorResponse__Output>
      DescribeMirrorRequest: MessageTypeDefinition<_weir_v1_DescribeMirrorRequest, _weir_v1_DescribeMirrorRequest__Output>
      DescribeMirrorResponse: MessageTypeDefinition<_weir_v1_DescribeMirrorResponse, _weir_v1_DescribeMirrorResponse__Output>
      ListMirrorsRequest: MessageTypeDefinition<_weir_v1_ListMirrorsRequest, _weir_v1_ListMirrorsRequest__Output>
      ListMirrorsResponse: MessageTypeDefinition<_weir_v1_ListMirrorsResponse, _weir_v1_ListMirrorsResponse__Output>
      MirrorDifference: MessageTypeDefinition<_weir_v1_MirrorDifference, _weir_v1_MirrorDifference__Output>
      MirrorFilter: MessageTypeDefinition<_weir_v1_MirrorFilter, _weir_v1_MirrorFilter__Output>
      MirrorGroupStatus: MessageTypeDefinition<_weir_v1_MirrorGroupStatus, _weir_v1_MirrorGroupStatus__Output>
      MirrorListing: MessageTypeDefinition<_weir_v1_MirrorListing, _weir_v1_MirrorListing__Output>
      MirrorPartitionStatus: MessageTypeDefinition<_weir_v1_MirrorPartitionStatus, _weir_v1_MirrorPartitionStatus__Output>
      MirrorPlannedTopic: MessageTypeDefinition<_weir_v1_MirrorPlannedTopic, _weir_v1_MirrorPlannedTopic__Output>
      MirrorProblem: MessageTypeDefinition<_weir_v1_MirrorProblem, _weir_v1_MirrorProblem__Output>
      MirrorProgress: MessageTypeDefinition<_weir_v1_MirrorProgress, _weir_v1_MirrorProgress__Output>
      MirrorRegistry: MessageTypeDefinition<_weir_v1_MirrorRegistry, _weir_v1_MirrorRegistry__Output>
      MirrorSecrets: MessageTypeDefinition<_weir_v1_MirrorSecrets, _weir_v1_MirrorSecrets__Output>
      MirrorSettings: MessageTypeDefinition<_weir_v1_MirrorSettings, _weir_v1_MirrorSettings__Output>
      MirrorSource: MessageTypeDefinition<_weir_v1_MirrorSource, _weir_v1_MirrorSource__Output>
      MirrorTopicStatus: MessageTypeDefinition<_weir_v1_MirrorTopicStatus, _weir_v1_MirrorTopicStatus__Output>
      Mirrors: SubtypeConstructor<typeof grpc.Client, _weir_v1_MirrorsClient> & { service: _weir_v1_MirrorsDefinition }
      PauseMirrorRequest: MessageTypeDefinition<_weir_v1_PauseMirrorRequest, _weir_v1_PauseMirrorRequest__Output>
      PauseMirrorResponse: MessageTypeDefinition<_weir_v1_PauseMirrorResponse, _weir_v1_PauseMirrorResponse__Output>
      PromoteMirrorRequest: MessageTypeDefinition<_weir_v1_PromoteMirrorRequest, _weir_v1_PromoteMirrorRequest__Output>
      PromoteMirrorResponse: MessageTypeDefinition<_weir_v1_PromoteMirrorResponse, _weir_v1_PromoteMirrorResponse__Output>
      ResumeMirrorRequest: MessageTypeDefinition<_weir_v1_ResumeMirrorRequest, _weir_v1_ResumeMirrorRequest__Output>
      ResumeMirrorResponse: MessageTypeDefinition<_weir_v1_ResumeMirrorResponse, _weir_v1_ResumeMirrorResponse__Output>
      UpdateMirrorRequest: MessageTypeDefinition<_weir_v1_UpdateMirrorRequest, _weir_v1_UpdateMirrorRequest__Output>
      UpdateMirrorResponse: MessageTypeDefinition<_weir_v1_UpdateMirrorResponse, _weir_v1_UpdateMirrorResponse__Output>
      VerifyMirrorRequest: MessageTypeDefinition<_weir_v1_VerifyMirrorRequest, _weir_v1_VerifyMirrorRequest__Output>
      VerifyMirrorResponse: MessageTypeDefinition<_weir_v1_VerifyMirrorResponse, _weir_v1_VerifyMirrorResponse__Output>
    }
  }
}

