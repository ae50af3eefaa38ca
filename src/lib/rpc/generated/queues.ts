import type * as grpc from '@grpc/grpc-js';
import type { EnumTypeDefinition, MessageTypeDefinition } from '@grpc/proto-loader';

import type { AlterJobResponse as _weir_v1_AlterJobResponse, AlterJobResponse__Output as _weir_v1_AlterJobResponse__Output } from './weir/v1/AlterJobResponse.ts';
import type { AssignedPartition as _weir_v1_AssignedPartition, AssignedPartition__Output as _weir_v1_AssignedPartition__Output } from './weir/v1/AssignedPartition.ts';
import type { CleanupHold as _weir_v1_CleanupHold, CleanupHold__Output as _weir_v1_CleanupHold__Output } from './weir/v1/CleanupHold.ts';
import type { CommitOffsetsRequest as _weir_v1_CommitOffsetsRequest, CommitOffsetsRequest__Output as _weir_v1_CommitOffsetsRequest__Output } from './weir/v1/CommitOffsetsRequest.ts';
import type { CommitOffsetsResponse as _weir_v1_CommitOffsetsResponse, CommitOffsetsResponse__Output as _weir_v1_CommitOffsetsResponse__Output } from './weir/v1/CommitOffsetsResponse.ts';
import type { CommittedOffset as _weir_v1_CommittedOffset, CommittedOffset__Output as _weir_v1_CommittedOffset__Output } from './weir/v1/CommittedOffset.ts';
import type { CommittedPartition as _weir_v1_CommittedPartition, CommittedPartition__Output as _weir_v1_CommittedPartition__Output } from './weir/v1/CommittedPartition.ts';
import type { ConfigEntry as _weir_v1_ConfigEntry, ConfigEntry__Output as _weir_v1_ConfigEntry__Output } from './weir/v1/ConfigEntry.ts';
import type { CountUnfinishedJobsRequest as _weir_v1_CountUnfinishedJobsRequest, CountUnfinishedJobsRequest__Output as _weir_v1_CountUnfinishedJobsRequest__Output } from './weir/v1/CountUnfinishedJobsRequest.ts';
import type { CountUnfinishedJobsResponse as _weir_v1_CountUnfinishedJobsResponse, CountUnfinishedJobsResponse__Output as _weir_v1_CountUnfinishedJobsResponse__Output } from './weir/v1/CountUnfinishedJobsResponse.ts';
import type { DamagedRange as _weir_v1_DamagedRange, DamagedRange__Output as _weir_v1_DamagedRange__Output } from './weir/v1/DamagedRange.ts';
import type { DeadLetterPosition as _weir_v1_DeadLetterPosition, DeadLetterPosition__Output as _weir_v1_DeadLetterPosition__Output } from './weir/v1/DeadLetterPosition.ts';
import type { DeleteGroupsRequest as _weir_v1_DeleteGroupsRequest, DeleteGroupsRequest__Output as _weir_v1_DeleteGroupsRequest__Output } from './weir/v1/DeleteGroupsRequest.ts';
import type { DeleteGroupsResponse as _weir_v1_DeleteGroupsResponse, DeleteGroupsResponse__Output as _weir_v1_DeleteGroupsResponse__Output } from './weir/v1/DeleteGroupsResponse.ts';
import type { DeleteQueueRequest as _weir_v1_DeleteQueueRequest, DeleteQueueRequest__Output as _weir_v1_DeleteQueueRequest__Output } from './weir/v1/DeleteQueueRequest.ts';
import type { DeleteQueueResponse as _weir_v1_DeleteQueueResponse, DeleteQueueResponse__Output as _weir_v1_DeleteQueueResponse__Output } from './weir/v1/DeleteQueueResponse.ts';
import type { DeletedGroup as _weir_v1_DeletedGroup, DeletedGroup__Output as _weir_v1_DeletedGroup__Output } from './weir/v1/DeletedGroup.ts';
import type { DescribeGroupsRequest as _weir_v1_DescribeGroupsRequest, DescribeGroupsRequest__Output as _weir_v1_DescribeGroupsRequest__Output } from './weir/v1/DescribeGroupsRequest.ts';
import type { DescribeGroupsResponse as _weir_v1_DescribeGroupsResponse, DescribeGroupsResponse__Output as _weir_v1_DescribeGroupsResponse__Output } from './weir/v1/DescribeGroupsResponse.ts';
import type { DescribeQueueRequest as _weir_v1_DescribeQueueRequest, DescribeQueueRequest__Output as _weir_v1_DescribeQueueRequest__Output } from './weir/v1/DescribeQueueRequest.ts';
import type { DescribeQueueResponse as _weir_v1_DescribeQueueResponse, DescribeQueueResponse__Output as _weir_v1_DescribeQueueResponse__Output } from './weir/v1/DescribeQueueResponse.ts';
import type { ExportDeadLettersRequest as _weir_v1_ExportDeadLettersRequest, ExportDeadLettersRequest__Output as _weir_v1_ExportDeadLettersRequest__Output } from './weir/v1/ExportDeadLettersRequest.ts';
import type { ExportDeadLettersResponse as _weir_v1_ExportDeadLettersResponse, ExportDeadLettersResponse__Output as _weir_v1_ExportDeadLettersResponse__Output } from './weir/v1/ExportDeadLettersResponse.ts';
import type { ExportQueueStatesRequest as _weir_v1_ExportQueueStatesRequest, ExportQueueStatesRequest__Output as _weir_v1_ExportQueueStatesRequest__Output } from './weir/v1/ExportQueueStatesRequest.ts';
import type { ExportQueueStatesResponse as _weir_v1_ExportQueueStatesResponse, ExportQueueStatesResponse__Output as _weir_v1_ExportQueueStatesResponse__Output } from './weir/v1/ExportQueueStatesResponse.ts';
import type { ExportedDeadLetter as _weir_v1_ExportedDeadLetter, ExportedDeadLetter__Output as _weir_v1_ExportedDeadLetter__Output } from './weir/v1/ExportedDeadLetter.ts';
import type { ExportedQueueState as _weir_v1_ExportedQueueState, ExportedQueueState__Output as _weir_v1_ExportedQueueState__Output } from './weir/v1/ExportedQueueState.ts';
import type { FailedSettlement as _weir_v1_FailedSettlement, FailedSettlement__Output as _weir_v1_FailedSettlement__Output } from './weir/v1/FailedSettlement.ts';
import type { FetchOffsetsRequest as _weir_v1_FetchOffsetsRequest, FetchOffsetsRequest__Output as _weir_v1_FetchOffsetsRequest__Output } from './weir/v1/FetchOffsetsRequest.ts';
import type { FetchOffsetsResponse as _weir_v1_FetchOffsetsResponse, FetchOffsetsResponse__Output as _weir_v1_FetchOffsetsResponse__Output } from './weir/v1/FetchOffsetsResponse.ts';
import type { GroupDescription as _weir_v1_GroupDescription, GroupDescription__Output as _weir_v1_GroupDescription__Output } from './weir/v1/GroupDescription.ts';
import type { GroupLag as _weir_v1_GroupLag, GroupLag__Output as _weir_v1_GroupLag__Output } from './weir/v1/GroupLag.ts';
import type { GroupListing as _weir_v1_GroupListing, GroupListing__Output as _weir_v1_GroupListing__Output } from './weir/v1/GroupListing.ts';
import type { GroupMember as _weir_v1_GroupMember, GroupMember__Output as _weir_v1_GroupMember__Output } from './weir/v1/GroupMember.ts';
import type { GroupPartition as _weir_v1_GroupPartition, GroupPartition__Output as _weir_v1_GroupPartition__Output } from './weir/v1/GroupPartition.ts';
import type { GroupSelection as _weir_v1_GroupSelection, GroupSelection__Output as _weir_v1_GroupSelection__Output } from './weir/v1/GroupSelection.ts';
import type { GroupSummary as _weir_v1_GroupSummary, GroupSummary__Output as _weir_v1_GroupSummary__Output } from './weir/v1/GroupSummary.ts';
import type { GroupsClient as _weir_v1_GroupsClient, GroupsDefinition as _weir_v1_GroupsDefinition } from './weir/v1/Groups.ts';
import type { Header as _weir_v1_Header, Header__Output as _weir_v1_Header__Output } from './weir/v1/Header.ts';
import type { Job as _weir_v1_Job, Job__Output as _weir_v1_Job__Output } from './weir/v1/Job.ts';
import type { JobClaim as _weir_v1_JobClaim, JobClaim__Output as _weir_v1_JobClaim__Output } from './weir/v1/JobClaim.ts';
import type { JobContent as _weir_v1_JobContent, JobContent__Output as _weir_v1_JobContent__Output } from './weir/v1/JobContent.ts';
import type { JobCountEnd as _weir_v1_JobCountEnd, JobCountEnd__Output as _weir_v1_JobCountEnd__Output } from './weir/v1/JobCountEnd.ts';
import type { JobPosition as _weir_v1_JobPosition, JobPosition__Output as _weir_v1_JobPosition__Output } from './weir/v1/JobPosition.ts';
import type { JobRequest as _weir_v1_JobRequest, JobRequest__Output as _weir_v1_JobRequest__Output } from './weir/v1/JobRequest.ts';
import type { JoinGroup as _weir_v1_JoinGroup, JoinGroup__Output as _weir_v1_JoinGroup__Output } from './weir/v1/JoinGroup.ts';
import type { JoinRequest as _weir_v1_JoinRequest, JoinRequest__Output as _weir_v1_JoinRequest__Output } from './weir/v1/JoinRequest.ts';
import type { JoinResponse as _weir_v1_JoinResponse, JoinResponse__Output as _weir_v1_JoinResponse__Output } from './weir/v1/JoinResponse.ts';
import type { KnownQueueState as _weir_v1_KnownQueueState, KnownQueueState__Output as _weir_v1_KnownQueueState__Output } from './weir/v1/KnownQueueState.ts';
import type { Leader as _weir_v1_Leader, Leader__Output as _weir_v1_Leader__Output } from './weir/v1/Leader.ts';
import type { ListGroupsRequest as _weir_v1_ListGroupsRequest, ListGroupsRequest__Output as _weir_v1_ListGroupsRequest__Output } from './weir/v1/ListGroupsRequest.ts';
import type { ListGroupsResponse as _weir_v1_ListGroupsResponse, ListGroupsResponse__Output as _weir_v1_ListGroupsResponse__Output } from './weir/v1/ListGroupsResponse.ts';
import type { ListJobsRequest as _weir_v1_ListJobsRequest, ListJobsRequest__Output as _weir_v1_ListJobsRequest__Output } from './weir/v1/ListJobsRequest.ts';
import type { ListJobsResponse as _weir_v1_ListJobsResponse, ListJobsResponse__Output as _weir_v1_ListJobsResponse__Output } from './weir/v1/ListJobsResponse.ts';
import type { ListQueuesRequest as _weir_v1_ListQueuesRequest, ListQueuesRequest__Output as _weir_v1_ListQueuesRequest__Output } from './weir/v1/ListQueuesRequest.ts';
import type { ListQueuesResponse as _weir_v1_ListQueuesResponse, ListQueuesResponse__Output as _weir_v1_ListQueuesResponse__Output } from './weir/v1/ListQueuesResponse.ts';
import type { OffsetToCommit as _weir_v1_OffsetToCommit, OffsetToCommit__Output as _weir_v1_OffsetToCommit__Output } from './weir/v1/OffsetToCommit.ts';
import type { QueueCounts as _weir_v1_QueueCounts, QueueCounts__Output as _weir_v1_QueueCounts__Output } from './weir/v1/QueueCounts.ts';
import type { QueueJob as _weir_v1_QueueJob, QueueJob__Output as _weir_v1_QueueJob__Output } from './weir/v1/QueueJob.ts';
import type { QueueJobCount as _weir_v1_QueueJobCount, QueueJobCount__Output as _weir_v1_QueueJobCount__Output } from './weir/v1/QueueJobCount.ts';
import type { QueuePartition as _weir_v1_QueuePartition, QueuePartition__Output as _weir_v1_QueuePartition__Output } from './weir/v1/QueuePartition.ts';
import type { QueueSettings as _weir_v1_QueueSettings, QueueSettings__Output as _weir_v1_QueueSettings__Output } from './weir/v1/QueueSettings.ts';
import type { QueueStatePage as _weir_v1_QueueStatePage, QueueStatePage__Output as _weir_v1_QueueStatePage__Output } from './weir/v1/QueueStatePage.ts';
import type { QueueSummary as _weir_v1_QueueSummary, QueueSummary__Output as _weir_v1_QueueSummary__Output } from './weir/v1/QueueSummary.ts';
import type { QueuesClient as _weir_v1_QueuesClient, QueuesDefinition as _weir_v1_QueuesDefinition } from './weir/v1/Queues.ts';
import type { Rebalance as _weir_v1_Rebalance, Rebalance__Output as _weir_v1_Rebalance__Output } from './weir/v1/Rebalance.ts';
import type { Record as _weir_v1_Record, Record__Output as _weir_v1_Record__Output } from './weir/v1/Record.ts';
import type { RedriveCursor as _weir_v1_RedriveCursor, RedriveCursor__Output as _weir_v1_RedriveCursor__Output } from './weir/v1/RedriveCursor.ts';
import type { RedriveQueueRequest as _weir_v1_RedriveQueueRequest, RedriveQueueRequest__Output as _weir_v1_RedriveQueueRequest__Output } from './weir/v1/RedriveQueueRequest.ts';
import type { RedriveQueueResponse as _weir_v1_RedriveQueueResponse, RedriveQueueResponse__Output as _weir_v1_RedriveQueueResponse__Output } from './weir/v1/RedriveQueueResponse.ts';
import type { RedriveRange as _weir_v1_RedriveRange, RedriveRange__Output as _weir_v1_RedriveRange__Output } from './weir/v1/RedriveRange.ts';
import type { RenewedLock as _weir_v1_RenewedLock, RenewedLock__Output as _weir_v1_RenewedLock__Output } from './weir/v1/RenewedLock.ts';
import type { ResetOffsetsRequest as _weir_v1_ResetOffsetsRequest, ResetOffsetsRequest__Output as _weir_v1_ResetOffsetsRequest__Output } from './weir/v1/ResetOffsetsRequest.ts';
import type { ResetOffsetsResponse as _weir_v1_ResetOffsetsResponse, ResetOffsetsResponse__Output as _weir_v1_ResetOffsetsResponse__Output } from './weir/v1/ResetOffsetsResponse.ts';
import type { ResetPartition as _weir_v1_ResetPartition, ResetPartition__Output as _weir_v1_ResetPartition__Output } from './weir/v1/ResetPartition.ts';
import type { Settlement as _weir_v1_Settlement, Settlement__Output as _weir_v1_Settlement__Output } from './weir/v1/Settlement.ts';
import type { SkippedDeadLetter as _weir_v1_SkippedDeadLetter, SkippedDeadLetter__Output as _weir_v1_SkippedDeadLetter__Output } from './weir/v1/SkippedDeadLetter.ts';
import type { Status as _weir_v1_Status, Status__Output as _weir_v1_Status__Output } from './weir/v1/Status.ts';
import type { Transaction as _weir_v1_Transaction, Transaction__Output as _weir_v1_Transaction__Output } from './weir/v1/Transaction.ts';
import type { UnlistedPartition as _weir_v1_UnlistedPartition, UnlistedPartition__Output as _weir_v1_UnlistedPartition__Output } from './weir/v1/UnlistedPartition.ts';
import type { WorkOpen as _weir_v1_WorkOpen, WorkOpen__Output as _weir_v1_WorkOpen__Output } from './weir/v1/WorkOpen.ts';
import type { WorkRequest as _weir_v1_WorkRequest, WorkRequest__Output as _weir_v1_WorkRequest__Output } from './weir/v1/WorkRequest.ts';
import type { WorkResponse as _weir_v1_WorkResponse, WorkResponse__Output as _weir_v1_WorkResponse__Output } from './weir/v1/WorkResponse.ts';

type SubtypeConstructor<Constructor extends new (...args: any) => any, Subtype> = {
  new(...args: ConstructorParameters<Constructor>): Subtype;
};

export interface ProtoGrpcType {
  weir: {
    v1: {
      AlterJobResponse: MessageTypeDefinition<_weir_v1_AlterJobResponse, _weir_v1_AlterJobResponse__Output>
      AssignedPartition: MessageTypeDefinition<_weir_v1_AssignedPartition, _weir_v1_AssignedPartition__Output>
      CleanupHold: MessageTypeDefinition<_weir_v1_CleanupHold, _weir_v1_CleanupHold__Output>
      CommitOffsetsRequest: MessageTypeDefinition<_weir_v1_CommitOffsetsRequest, _weir_v1_CommitOffsetsRequest__Output>
      CommitOffsetsResponse: MessageTypeDefinition<_weir_v1_CommitOffsetsResponse, _weir_v1_CommitOffsetsResponse__Output>
      CommittedOffset: MessageTypeDefinition<_weir_v1_CommittedOffset, _weir_v1_CommittedOffset__Output>
      CommittedPartition: MessageTypeDefinition<_weir_v1_CommittedPartition, _weir_v1_CommittedPartition__Output>
      ConfigEntry: MessageTypeDefinition<_weir_v1_ConfigEntry, _weir_v1_ConfigEntry__Output>
      CountUnfinishedJobsRequest: MessageTypeDefinition<_weir_v1_CountUnfinishedJobsRequest, _weir_v1_CountUnfinishedJobsRequest__Output>
      CountUnfinishedJobsResponse: MessageTypeDefinition<_weir_v1_CountUnfinishedJobsResponse, _weir_v1_CountUnfinishedJobsResponse__Output>
      DamagedRange: MessageTypeDefinition<_weir_v1_DamagedRange, _weir_v1_DamagedRange__Output>
      DeadLetterPosition: MessageTypeDefinition<_weir_v1_DeadLetterPosition, _weir_v1_DeadLetterPosition__Output>
      DeleteGroupsRequest: MessageTypeDefinition<_weir_v1_DeleteGroupsRequest, _weir_v1_DeleteGroupsRequest__Output>
      DeleteGroupsResponse: MessageTypeDefinition<_weir_v1_DeleteGroupsResponse, _weir_v1_DeleteGroupsResponse__Output>
      DeleteQueueRequest: MessageTypeDefinition<_weir_v1_DeleteQueueRequest, _weir_v1_DeleteQueueRequest__Output>
      DeleteQueueResponse: MessageTypeDefinition<_weir_v1_DeleteQueueResponse, _weir_v1_DeleteQueueResponse__Output>
      DeletedGroup: MessageTypeDefinition<_weir_v1_DeletedGroup, _weir_v1_DeletedGroup__Output>
      DescribeGroupsRequest: MessageTypeDefinition<_weir_v1_DescribeGroupsRequest, _weir_v1_DescribeGroupsRequest__Output>
      DescribeGroupsResponse: MessageTypeDefinition<_weir_v1_DescribeGroupsResponse, _weir_v1_DescribeGroupsResponse__Output>
      DescribeQueueRequest: MessageTypeDefinition<_weir_v1_DescribeQueueRequest, _weir_v1_DescribeQueueRequest__Output>
      DescribeQueueResponse: MessageTypeDefinition<_weir_v1_DescribeQueueResponse, _weir_v1_DescribeQueueResponse__Output>
      ExportDeadLettersRequest: MessageTypeDefinition<_weir_v1_ExportDeadLettersRequest, _weir_v1_ExportDeadLettersRequest__Output>
      ExportDeadLettersResponse: MessageTypeDefinition<_weir_v1_ExportDeadLettersResponse, _weir_v1_ExportDeadLettersResponse__Output>
      ExportQueueStatesRequest: MessageTypeDefinition<_weir_v1_ExportQueueStatesRequest, _weir_v1_ExportQueueStatesRequest__Output>
      ExportQueueStatesResponse: MessageTypeDefinition<_weir_v1_ExportQueueStatesResponse, _weir_v1_ExportQueueStatesResponse__Output>
      ExportedDeadLetter: MessageTypeDefinition<_weir_v1_ExportedDeadLetter, _weir_v1_ExportedDeadLetter__Output>
      ExportedQueueState: MessageTypeDefinition<_weir_v1_ExportedQueueState, _weir_v1_ExportedQueueState__Output>
      FailedSettlement: MessageTypeDefinition<_weir_v1_FailedSettlement, _weir_v1_FailedSettlement__Output>
      FetchOffsetsRequest: MessageTypeDefinition<_weir_v1_FetchOffsetsRequest, _weir_v1_FetchOffsetsRequest__Output>
      FetchOffsetsResponse: MessageTypeDefinition<_weir_v1_FetchOffsetsResponse, _weir_v1_FetchOffsetsResponse__Output>
      GroupDescription: MessageTypeDefinition<_weir_v1_GroupDescription, _weir_v1_GroupDescription__Output>
      GroupLag: MessageTypeDefinition<_weir_v1_GroupLag, _weir_v1_GroupLag__Output>
      GroupListing: MessageTypeDefinition<_weir_v1_GroupListing, _weir_v1_GroupListing__Output>
      GroupMember: MessageTypeDefinition<_weir_v1_GroupMember, _weir_v1_GroupMember__Output>
      GroupPartition: MessageTypeDefinition<_weir_v1_GroupPartition, _weir_v1_GroupPartition__Output>
      GroupSelection: MessageTypeDefinition<_weir_v1_GroupSelection, _weir_v1_GroupSelection__Output>
      GroupSummary: MessageTypeDefinition<_weir_v1_GroupSummary, _weir_v1_GroupSummary__Output>
      Groups: SubtypeConstructor<typeof grpc.Client, _weir_v1_GroupsClient> & { service: _weir_v1_GroupsDefinition }
      Header: MessageTypeDefinition<_weir_v1_Header, _weir_v1_Header__Output>
      Isolation: EnumTypeDefinition
      Job: MessageTypeDefinition<_weir_v1_Job, _weir_v1_Job__Output>
      JobClaim: MessageTypeDefinition<_weir_v1_JobClaim, _weir_v1_JobClaim__Output>
      JobContent: MessageTypeDefinition<_weir_v1_JobContent, _weir_v1_JobContent__Output>
      JobCountEnd: MessageTypeDefinition<_weir_v1_JobCountEnd, _weir_v1_JobCountEnd__Output>
      JobOutcome: EnumTypeDefinition
      JobPosition: MessageTypeDefinition<_weir_v1_JobPosition, _weir_v1_JobPosition__Output>
      JobRequest: MessageTypeDefinition<_weir_v1_JobRequest, _weir_v1_JobRequest__Output>
      JoinGroup: MessageTypeDefinition<_weir_v1_JoinGroup, _weir_v1_JoinGroup__Output>
      JoinRequest: MessageTypeDefinition<_weir_v1_JoinRequest, _weir_v1_JoinRequest__Output>
      JoinResponse: MessageTypeDefinition<_weir_v1_JoinResponse, _weir_v1_JoinResponse__Output>
      KnownQueueState: MessageTypeDefinition<_weir_v1_KnownQueueState, _weir_v1_KnownQueueState__Output>
      Leader: MessageTypeDefinition<_weir_v1_Leader, _weir_v1_Leader__Output>
      ListGroupsRequest: MessageTypeDefinition<_weir_v1_ListGroupsRequest, _weir_v1_ListGroupsRequest__Output>
      ListGroupsResponse: MessageTypeDefinition<_weir_v1_ListGroupsResponse, _weir_v1_ListGroupsResponse__Output>
      ListJobsRequest: MessageTypeDefinition<_weir_v1_ListJobsRequest, _weir_v1_ListJobsRequest__Output>
      ListJobsResponse: MessageTypeDefinition<_weir_v1_ListJobsResponse, _weir_v1_ListJobsResponse__Output>
      ListQueuesRequest: MessageTypeDefinition<_weir_v1_ListQueuesRequest, _weir_v1_ListQueuesRequest__Output>
      ListQueuesResponse: MessageTypeDefinition<_weir_v1_ListQueuesResponse, _weir_v1_ListQueuesResponse__Output>
      OffsetToCommit: MessageTypeDefinition<_weir_v1_OffsetToCommit, _weir_v1_OffsetToCommit__Output>
      QueueCounts: MessageTypeDefinition<_weir_v1_QueueCounts, _weir_v1_QueueCounts__Output>
      QueueJob: MessageTypeDefinition<_weir_v1_QueueJob, _weir_v1_QueueJob__Output>
      QueueJobCount: MessageTypeDefinition<_weir_v1_QueueJobCount, _weir_v1_QueueJobCount__Output>
      QueuePartition: MessageTypeDefinition<_weir_v1_QueuePartition, _weir_v1_QueuePartition__Output>
      QueueSettings: MessageTypeDefinition<_weir_v1_QueueSettings, _weir_v1_QueueSettings__Output>
      QueueStatePage: MessageTypeDefinition<_weir_v1_QueueStatePage, _weir_v1_QueueStatePage__Output>
      QueueSummary: MessageTypeDefinition<_weir_v1_QueueSummary, _weir_v1_QueueSummary__Output>
      Queues: SubtypeConstructor<typeof grpc.Client, _weir_v1_QueuesClient> & { service: _weir_v1_QueuesDefinition }
      Rebalance: MessageTypeDefinition<_weir_v1_Rebalance, _weir_v1_Rebalance__Output>
      Record: MessageTypeDefinition<_weir_v1_Record, _weir_v1_Record__Output>
      RedriveCursor: MessageTypeDefinition<_weir_v1_RedriveCursor, _weir_v1_RedriveCursor__Output>
      RedriveQueueRequest: MessageTypeDefinition<_weir_v1_RedriveQueueRequest, _weir_v1_RedriveQueueRequest__Output>
      RedriveQueueResponse: MessageTypeDefinition<_weir_v1_RedriveQueueResponse, _weir_v1_RedriveQueueResponse__Output>
      RedriveRange: MessageTypeDefinition<_weir_v1_RedriveRange, _weir_v1_RedriveRange__Output>
      RenewedLock: MessageTypeDefinition<_weir_v1_RenewedLock, _weir_v1_RenewedLock__Output>
      ResetOffsetsRequest: MessageTypeDefinition<_weir_v1_ResetOffsetsRequest, _weir_v1_ResetOffsetsRequest__Output>
      ResetOffsetsResponse: MessageTypeDefinition<_weir_v1_ResetOffsetsResponse, _weir_v1_ResetOffsetsResponse__Output>
      ResetPartition: MessageTypeDefinition<_weir_v1_ResetPartition, _weir_v1_ResetPartition__Output>
      Settlement: MessageTypeDefinition<_weir_v1_Settlement, _weir_v1_Settlement__Output>
      SkippedDeadLetter: MessageTypeDefinition<_weir_v1_SkippedDeadLetter, _weir_v1_SkippedDeadLetter__Output>
      Status: MessageTypeDefinition<_weir_v1_Status, _weir_v1_Status__Output>
      Transaction: MessageTypeDefinition<_weir_v1_Transaction, _weir_v1_Transaction__Output>
      UnlistedPartition: MessageTypeDefinition<_weir_v1_UnlistedPartition, _weir_v1_UnlistedPartition__Output>
      WorkOpen: MessageTypeDefinition<_weir_v1_WorkOpen, _weir_v1_WorkOpen__Output>
      WorkRequest: MessageTypeDefinition<_weir_v1_WorkRequest, _weir_v1_WorkRequest__Output>
      WorkResponse: MessageTypeDefinition<_weir_v1_WorkResponse, _weir_v1_WorkResponse__Output>
    }
  }
}

