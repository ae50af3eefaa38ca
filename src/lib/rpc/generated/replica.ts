import type * as grpc from '@grpc/grpc-js';
import type { EnumTypeDefinition, MessageTypeDefinition } from '@grpc/proto-loader';

import type { AllowCompactionRequest as _weir_v1_AllowCompactionRequest, AllowCompactionRequest__Output as _weir_v1_AllowCompactionRequest__Output } from './weir/v1/AllowCompactionRequest.ts';
import type { AllowCompactionResponse as _weir_v1_AllowCompactionResponse, AllowCompactionResponse__Output as _weir_v1_AllowCompactionResponse__Output } from './weir/v1/AllowCompactionResponse.ts';
import type { AlterJobResponse as _weir_v1_AlterJobResponse, AlterJobResponse__Output as _weir_v1_AlterJobResponse__Output } from './weir/v1/AlterJobResponse.ts';
import type { AlterShareJobRequest as _weir_v1_AlterShareJobRequest, AlterShareJobRequest__Output as _weir_v1_AlterShareJobRequest__Output } from './weir/v1/AlterShareJobRequest.ts';
import type { AnnounceJobsRequest as _weir_v1_AnnounceJobsRequest, AnnounceJobsRequest__Output as _weir_v1_AnnounceJobsRequest__Output } from './weir/v1/AnnounceJobsRequest.ts';
import type { AnnounceJobsResponse as _weir_v1_AnnounceJobsResponse, AnnounceJobsResponse__Output as _weir_v1_AnnounceJobsResponse__Output } from './weir/v1/AnnounceJobsResponse.ts';
import type { AppendPublishedRequest as _weir_v1_AppendPublishedRequest, AppendPublishedRequest__Output as _weir_v1_AppendPublishedRequest__Output } from './weir/v1/AppendPublishedRequest.ts';
import type { AppendPublishedResponse as _weir_v1_AppendPublishedResponse, AppendPublishedResponse__Output as _weir_v1_AppendPublishedResponse__Output } from './weir/v1/AppendPublishedResponse.ts';
import type { AssignedPartition as _weir_v1_AssignedPartition, AssignedPartition__Output as _weir_v1_AssignedPartition__Output } from './weir/v1/AssignedPartition.ts';
import type { BackedUpLog as _weir_v1_BackedUpLog, BackedUpLog__Output as _weir_v1_BackedUpLog__Output } from './weir/v1/BackedUpLog.ts';
import type { BackupDamage as _weir_v1_BackupDamage, BackupDamage__Output as _weir_v1_BackupDamage__Output } from './weir/v1/BackupDamage.ts';
import type { BackupFindings as _weir_v1_BackupFindings, BackupFindings__Output as _weir_v1_BackupFindings__Output } from './weir/v1/BackupFindings.ts';
import type { BackupProblem as _weir_v1_BackupProblem, BackupProblem__Output as _weir_v1_BackupProblem__Output } from './weir/v1/BackupProblem.ts';
import type { BackupsClient as _weir_v1_BackupsClient, BackupsDefinition as _weir_v1_BackupsDefinition } from './weir/v1/Backups.ts';
import type { BrokerUsage as _weir_v1_BrokerUsage, BrokerUsage__Output as _weir_v1_BrokerUsage__Output } from './weir/v1/BrokerUsage.ts';
import type { BucketStatus as _weir_v1_BucketStatus, BucketStatus__Output as _weir_v1_BucketStatus__Output } from './weir/v1/BucketStatus.ts';
import type { CleanupHold as _weir_v1_CleanupHold, CleanupHold__Output as _weir_v1_CleanupHold__Output } from './weir/v1/CleanupHold.ts';
import type { CommitOffsetsRequest as _weir_v1_CommitOffsetsRequest, CommitOffsetsRequest__Output as _weir_v1_CommitOffsetsRequest__Output } from './weir/v1/CommitOffsetsRequest.ts';
import type { CommitOffsetsResponse as _weir_v1_CommitOffsetsResponse, CommitOffsetsResponse__Output as _weir_v1_CommitOffsetsResponse__Output } from './weir/v1/CommitOffsetsResponse.ts';
import type { CommittedOffset as _weir_v1_CommittedOffset, CommittedOffset__Output as _weir_v1_CommittedOffset__Output } from './weir/v1/CommittedOffset.ts';
import type { CommittedPartition as _weir_v1_CommittedPartition, CommittedPartition__Output as _weir_v1_CommittedPartition__Output } from './weir/v1/CommittedPartition.ts';
import type { CommittedPosition as _weir_v1_CommittedPosition, CommittedPosition__Output as _weir_v1_CommittedPosition__Output } from './weir/v1/CommittedPosition.ts';
import type { ConfigEntry as _weir_v1_ConfigEntry, ConfigEntry__Output as _weir_v1_ConfigEntry__Output } from './weir/v1/ConfigEntry.ts';
import type { CopiedMarker as _weir_v1_CopiedMarker, CopiedMarker__Output as _weir_v1_CopiedMarker__Output } from './weir/v1/CopiedMarker.ts';
import type { CopyCut as _weir_v1_CopyCut, CopyCut__Output as _weir_v1_CopyCut__Output } from './weir/v1/CopyCut.ts';
import type { CopyGroupsRequest as _weir_v1_CopyGroupsRequest, CopyGroupsRequest__Output as _weir_v1_CopyGroupsRequest__Output } from './weir/v1/CopyGroupsRequest.ts';
import type { CopyGroupsResponse as _weir_v1_CopyGroupsResponse, CopyGroupsResponse__Output as _weir_v1_CopyGroupsResponse__Output } from './weir/v1/CopyGroupsResponse.ts';
import type { CopyHole as _weir_v1_CopyHole, CopyHole__Output as _weir_v1_CopyHole__Output } from './weir/v1/CopyHole.ts';
import type { CopyReport as _weir_v1_CopyReport, CopyReport__Output as _weir_v1_CopyReport__Output } from './weir/v1/CopyReport.ts';
import type { CopyShareStatesRequest as _weir_v1_CopyShareStatesRequest, CopyShareStatesRequest__Output as _weir_v1_CopyShareStatesRequest__Output } from './weir/v1/CopyShareStatesRequest.ts';
import type { CountUnfinishedJobsRequest as _weir_v1_CountUnfinishedJobsRequest, CountUnfinishedJobsRequest__Output as _weir_v1_CountUnfinishedJobsRequest__Output } from './weir/v1/CountUnfinishedJobsRequest.ts';
import type { CountUnfinishedJobsResponse as _weir_v1_CountUnfinishedJobsResponse, CountUnfinishedJobsResponse__Output as _weir_v1_CountUnfinishedJobsResponse__Output } from './weir/v1/CountUnfinishedJobsResponse.ts';
import type { CutBackupRequest as _weir_v1_CutBackupRequest, CutBackupRequest__Output as _weir_v1_CutBackupRequest__Output } from './weir/v1/CutBackupRequest.ts';
import type { CutBackupResponse as _weir_v1_CutBackupResponse, CutBackupResponse__Output as _weir_v1_CutBackupResponse__Output } from './weir/v1/CutBackupResponse.ts';
import type { DamagedRange as _weir_v1_DamagedRange, DamagedRange__Output as _weir_v1_DamagedRange__Output } from './weir/v1/DamagedRange.ts';
import type { DeadLetterPosition as _weir_v1_DeadLetterPosition, DeadLetterPosition__Output as _weir_v1_DeadLetterPosition__Output } from './weir/v1/DeadLetterPosition.ts';
import type { DelayingQueue as _weir_v1_DelayingQueue, DelayingQueue__Output as _weir_v1_DelayingQueue__Output } from './weir/v1/DelayingQueue.ts';
import type { DeleteGroupsRequest as _weir_v1_DeleteGroupsRequest, DeleteGroupsRequest__Output as _weir_v1_DeleteGroupsRequest__Output } from './weir/v1/DeleteGroupsRequest.ts';
import type { DeleteGroupsResponse as _weir_v1_DeleteGroupsResponse, DeleteGroupsResponse__Output as _weir_v1_DeleteGroupsResponse__Output } from './weir/v1/DeleteGroupsResponse.ts';
import type { DeleteQueueRequest as _weir_v1_DeleteQueueRequest, DeleteQueueRequest__Output as _weir_v1_DeleteQueueRequest__Output } from './weir/v1/DeleteQueueRequest.ts';
import type { DeleteQueueResponse as _weir_v1_DeleteQueueResponse, DeleteQueueResponse__Output as _weir_v1_DeleteQueueResponse__Output } from './weir/v1/DeleteQueueResponse.ts';
import type { DeletedGroup as _weir_v1_DeletedGroup, DeletedGroup__Output as _weir_v1_DeletedGroup__Output } from './weir/v1/DeletedGroup.ts';
import type { DescribeBackupRequest as _weir_v1_DescribeBackupRequest, DescribeBackupRequest__Output as _weir_v1_DescribeBackupRequest__Output } from './weir/v1/DescribeBackupRequest.ts';
import type { DescribeBackupResponse as _weir_v1_DescribeBackupResponse, DescribeBackupResponse__Output as _weir_v1_DescribeBackupResponse__Output } from './weir/v1/DescribeBackupResponse.ts';
import type { DescribeGroupsRequest as _weir_v1_DescribeGroupsRequest, DescribeGroupsRequest__Output as _weir_v1_DescribeGroupsRequest__Output } from './weir/v1/DescribeGroupsRequest.ts';
import type { DescribeGroupsResponse as _weir_v1_DescribeGroupsResponse, DescribeGroupsResponse__Output as _weir_v1_DescribeGroupsResponse__Output } from './weir/v1/DescribeGroupsResponse.ts';
import type { DescribeNodeRequest as _weir_v1_DescribeNodeRequest, DescribeNodeRequest__Output as _weir_v1_DescribeNodeRequest__Output } from './weir/v1/DescribeNodeRequest.ts';
import type { DescribeNodeResponse as _weir_v1_DescribeNodeResponse, DescribeNodeResponse__Output as _weir_v1_DescribeNodeResponse__Output } from './weir/v1/DescribeNodeResponse.ts';
import type { DescribeQueueRequest as _weir_v1_DescribeQueueRequest, DescribeQueueRequest__Output as _weir_v1_DescribeQueueRequest__Output } from './weir/v1/DescribeQueueRequest.ts';
import type { DescribeQueueResponse as _weir_v1_DescribeQueueResponse, DescribeQueueResponse__Output as _weir_v1_DescribeQueueResponse__Output } from './weir/v1/DescribeQueueResponse.ts';
import type { DescribeRestoreRequest as _weir_v1_DescribeRestoreRequest, DescribeRestoreRequest__Output as _weir_v1_DescribeRestoreRequest__Output } from './weir/v1/DescribeRestoreRequest.ts';
import type { DescribeRestoreResponse as _weir_v1_DescribeRestoreResponse, DescribeRestoreResponse__Output as _weir_v1_DescribeRestoreResponse__Output } from './weir/v1/DescribeRestoreResponse.ts';
import type { Divergence as _weir_v1_Divergence, Divergence__Output as _weir_v1_Divergence__Output } from './weir/v1/Divergence.ts';
import type { EarlierArchive as _weir_v1_EarlierArchive, EarlierArchive__Output as _weir_v1_EarlierArchive__Output } from './weir/v1/EarlierArchive.ts';
import type { ExportDeadLettersRequest as _weir_v1_ExportDeadLettersRequest, ExportDeadLettersRequest__Output as _weir_v1_ExportDeadLettersRequest__Output } from './weir/v1/ExportDeadLettersRequest.ts';
import type { ExportDeadLettersResponse as _weir_v1_ExportDeadLettersResponse, ExportDeadLettersResponse__Output as _weir_v1_ExportDeadLettersResponse__Output } from './weir/v1/ExportDeadLettersResponse.ts';
import type { ExportQueueStatesRequest as _weir_v1_ExportQueueStatesRequest, ExportQueueStatesRequest__Output as _weir_v1_ExportQueueStatesRequest__Output } from './weir/v1/ExportQueueStatesRequest.ts';
import type { ExportQueueStatesResponse as _weir_v1_ExportQueueStatesResponse, ExportQueueStatesResponse__Output as _weir_v1_ExportQueueStatesResponse__Output } from './weir/v1/ExportQueueStatesResponse.ts';
import type { ExportedDeadLetter as _weir_v1_ExportedDeadLetter, ExportedDeadLetter__Output as _weir_v1_ExportedDeadLetter__Output } from './weir/v1/ExportedDeadLetter.ts';
import type { ExportedQueueState as _weir_v1_ExportedQueueState, ExportedQueueState__Output as _weir_v1_ExportedQueueState__Output } from './weir/v1/ExportedQueueState.ts';
import type { FailedSettlement as _weir_v1_FailedSettlement, FailedSettlement__Output as _weir_v1_FailedSettlement__Output } from './weir/v1/FailedSettlement.ts';
import type { FetchOffsetsRequest as _weir_v1_FetchOffsetsRequest, FetchOffsetsRequest__Output as _weir_v1_FetchOffsetsRequest__Output } from './weir/v1/FetchOffsetsRequest.ts';
import type { FetchOffsetsResponse as _weir_v1_FetchOffsetsResponse, FetchOffsetsResponse__Output as _weir_v1_FetchOffsetsResponse__Output } from './weir/v1/FetchOffsetsResponse.ts';
import type { FullTable as _weir_v1_FullTable, FullTable__Output as _weir_v1_FullTable__Output } from './weir/v1/FullTable.ts';
import type { FullTables as _weir_v1_FullTables, FullTables__Output as _weir_v1_FullTables__Output } from './weir/v1/FullTables.ts';
import type { GroupCopy as _weir_v1_GroupCopy, GroupCopy__Output as _weir_v1_GroupCopy__Output } from './weir/v1/GroupCopy.ts';
import type { GroupCopyOffset as _weir_v1_GroupCopyOffset, GroupCopyOffset__Output as _weir_v1_GroupCopyOffset__Output } from './weir/v1/GroupCopyOffset.ts';
import type { GroupCopyResult as _weir_v1_GroupCopyResult, GroupCopyResult__Output as _weir_v1_GroupCopyResult__Output } from './weir/v1/GroupCopyResult.ts';
import type { GroupCopyTopic as _weir_v1_GroupCopyTopic, GroupCopyTopic__Output as _weir_v1_GroupCopyTopic__Output } from './weir/v1/GroupCopyTopic.ts';
import type { GroupDescription as _weir_v1_GroupDescription, GroupDescription__Output as _weir_v1_GroupDescription__Output } from './weir/v1/GroupDescription.ts';
import type { GroupLag as _weir_v1_GroupLag, GroupLag__Output as _weir_v1_GroupLag__Output } from './weir/v1/GroupLag.ts';
import type { GroupListing as _weir_v1_GroupListing, GroupListing__Output as _weir_v1_GroupListing__Output } from './weir/v1/GroupListing.ts';
import type { GroupMember as _weir_v1_GroupMember, GroupMember__Output as _weir_v1_GroupMember__Output } from './weir/v1/GroupMember.ts';
import type { GroupPartition as _weir_v1_GroupPartition, GroupPartition__Output as _weir_v1_GroupPartition__Output } from './weir/v1/GroupPartition.ts';
import type { GroupSelection as _weir_v1_GroupSelection, GroupSelection__Output as _weir_v1_GroupSelection__Output } from './weir/v1/GroupSelection.ts';
import type { GroupSummary as _weir_v1_GroupSummary, GroupSummary__Output as _weir_v1_GroupSummary__Output } from './weir/v1/GroupSummary.ts';
import type { GroupsClient as _weir_v1_GroupsClient, GroupsDefinition as _weir_v1_GroupsDefinition } from './weir/v1/Groups.ts';
import type { Header as _weir_v1_Header, Header__Output as _weir_v1_Header__Output } from './weir/v1/Header.ts';
import type { HeldLetter as _weir_v1_HeldLetter, HeldLetter__Output as _weir_v1_HeldLetter__Output } from './weir/v1/HeldLetter.ts';
import type { HeldTopic as _weir_v1_HeldTopic, HeldTopic__Output as _weir_v1_HeldTopic__Output } from './weir/v1/HeldTopic.ts';
import type { HeldTopics as _weir_v1_HeldTopics, HeldTopics__Output as _weir_v1_HeldTopics__Output } from './weir/v1/HeldTopics.ts';
import type { InspectBackupRequest as _weir_v1_InspectBackupRequest, InspectBackupRequest__Output as _weir_v1_InspectBackupRequest__Output } from './weir/v1/InspectBackupRequest.ts';
import type { InspectBackupResponse as _weir_v1_InspectBackupResponse, InspectBackupResponse__Output as _weir_v1_InspectBackupResponse__Output } from './weir/v1/InspectBackupResponse.ts';
import type { InspectCopiesRequest as _weir_v1_InspectCopiesRequest, InspectCopiesRequest__Output as _weir_v1_InspectCopiesRequest__Output } from './weir/v1/InspectCopiesRequest.ts';
import type { InspectCopiesResponse as _weir_v1_InspectCopiesResponse, InspectCopiesResponse__Output as _weir_v1_InspectCopiesResponse__Output } from './weir/v1/InspectCopiesResponse.ts';
import type { InspectRestoreRequest as _weir_v1_InspectRestoreRequest, InspectRestoreRequest__Output as _weir_v1_InspectRestoreRequest__Output } from './weir/v1/InspectRestoreRequest.ts';
import type { InspectRestoreResponse as _weir_v1_InspectRestoreResponse, InspectRestoreResponse__Output as _weir_v1_InspectRestoreResponse__Output } from './weir/v1/InspectRestoreResponse.ts';
import type { InspectSharesRequest as _weir_v1_InspectSharesRequest, InspectSharesRequest__Output as _weir_v1_InspectSharesRequest__Output } from './weir/v1/InspectSharesRequest.ts';
import type { InspectSharesResponse as _weir_v1_InspectSharesResponse, InspectSharesResponse__Output as _weir_v1_InspectSharesResponse__Output } from './weir/v1/InspectSharesResponse.ts';
import type { InspectedCopy as _weir_v1_InspectedCopy, InspectedCopy__Output as _weir_v1_InspectedCopy__Output } from './weir/v1/InspectedCopy.ts';
import type { InspectedShare as _weir_v1_InspectedShare, InspectedShare__Output as _weir_v1_InspectedShare__Output } from './weir/v1/InspectedShare.ts';
import type { Job as _weir_v1_Job, Job__Output as _weir_v1_Job__Output } from './weir/v1/Job.ts';
import type { JobClaim as _weir_v1_JobClaim, JobClaim__Output as _weir_v1_JobClaim__Output } from './weir/v1/JobClaim.ts';
import type { JobContent as _weir_v1_JobContent, JobContent__Output as _weir_v1_JobContent__Output } from './weir/v1/JobContent.ts';
import type { JobCountEnd as _weir_v1_JobCountEnd, JobCountEnd__Output as _weir_v1_JobCountEnd__Output } from './weir/v1/JobCountEnd.ts';
import type { JobPosition as _weir_v1_JobPosition, JobPosition__Output as _weir_v1_JobPosition__Output } from './weir/v1/JobPosition.ts';
import type { JobRequest as _weir_v1_JobRequest, JobRequest__Output as _weir_v1_JobRequest__Output } from './weir/v1/JobRequest.ts';
import type { JoinGroup as _weir_v1_JoinGroup, JoinGroup__Output as _weir_v1_JoinGroup__Output } from './weir/v1/JoinGroup.ts';
import type { JoinRequest as _weir_v1_JoinRequest, JoinRequest__Output as _weir_v1_JoinRequest__Output } from './weir/v1/JoinRequest.ts';
import type { JoinResponse as _weir_v1_JoinResponse, JoinResponse__Output as _weir_v1_JoinResponse__Output } from './weir/v1/JoinResponse.ts';
import type { JoinStatus as _weir_v1_JoinStatus, JoinStatus__Output as _weir_v1_JoinStatus__Output } from './weir/v1/JoinStatus.ts';
import type { JoinTransactionRequest as _weir_v1_JoinTransactionRequest, JoinTransactionRequest__Output as _weir_v1_JoinTransactionRequest__Output } from './weir/v1/JoinTransactionRequest.ts';
import type { JoinTransactionResponse as _weir_v1_JoinTransactionResponse, JoinTransactionResponse__Output as _weir_v1_JoinTransactionResponse__Output } from './weir/v1/JoinTransactionResponse.ts';
import type { KnownEpochRequest as _weir_v1_KnownEpochRequest, KnownEpochRequest__Output as _weir_v1_KnownEpochRequest__Output } from './weir/v1/KnownEpochRequest.ts';
import type { KnownEpochResponse as _weir_v1_KnownEpochResponse, KnownEpochResponse__Output as _weir_v1_KnownEpochResponse__Output } from './weir/v1/KnownEpochResponse.ts';
import type { KnownQueueState as _weir_v1_KnownQueueState, KnownQueueState__Output as _weir_v1_KnownQueueState__Output } from './weir/v1/KnownQueueState.ts';
import type { Leader as _weir_v1_Leader, Leader__Output as _weir_v1_Leader__Output } from './weir/v1/Leader.ts';
import type { LetterReference as _weir_v1_LetterReference, LetterReference__Output as _weir_v1_LetterReference__Output } from './weir/v1/LetterReference.ts';
import type { LinkedPartitions as _weir_v1_LinkedPartitions, LinkedPartitions__Output as _weir_v1_LinkedPartitions__Output } from './weir/v1/LinkedPartitions.ts';
import type { ListDelayingQueuesRequest as _weir_v1_ListDelayingQueuesRequest, ListDelayingQueuesRequest__Output as _weir_v1_ListDelayingQueuesRequest__Output } from './weir/v1/ListDelayingQueuesRequest.ts';
import type { ListDelayingQueuesResponse as _weir_v1_ListDelayingQueuesResponse, ListDelayingQueuesResponse__Output as _weir_v1_ListDelayingQueuesResponse__Output } from './weir/v1/ListDelayingQueuesResponse.ts';
import type { ListGroupsRequest as _weir_v1_ListGroupsRequest, ListGroupsRequest__Output as _weir_v1_ListGroupsRequest__Output } from './weir/v1/ListGroupsRequest.ts';
import type { ListGroupsResponse as _weir_v1_ListGroupsResponse, ListGroupsResponse__Output as _weir_v1_ListGroupsResponse__Output } from './weir/v1/ListGroupsResponse.ts';
import type { ListJobsRequest as _weir_v1_ListJobsRequest, ListJobsRequest__Output as _weir_v1_ListJobsRequest__Output } from './weir/v1/ListJobsRequest.ts';
import type { ListJobsResponse as _weir_v1_ListJobsResponse, ListJobsResponse__Output as _weir_v1_ListJobsResponse__Output } from './weir/v1/ListJobsResponse.ts';
import type { ListMirroredOffsetsRequest as _weir_v1_ListMirroredOffsetsRequest, ListMirroredOffsetsRequest__Output as _weir_v1_ListMirroredOffsetsRequest__Output } from './weir/v1/ListMirroredOffsetsRequest.ts';
import type { ListMirroredOffsetsResponse as _weir_v1_ListMirroredOffsetsResponse, ListMirroredOffsetsResponse__Output as _weir_v1_ListMirroredOffsetsResponse__Output } from './weir/v1/ListMirroredOffsetsResponse.ts';
import type { ListQueuesRequest as _weir_v1_ListQueuesRequest, ListQueuesRequest__Output as _weir_v1_ListQueuesRequest__Output } from './weir/v1/ListQueuesRequest.ts';
import type { ListQueuesResponse as _weir_v1_ListQueuesResponse, ListQueuesResponse__Output as _weir_v1_ListQueuesResponse__Output } from './weir/v1/ListQueuesResponse.ts';
import type { ListShareJobsRequest as _weir_v1_ListShareJobsRequest, ListShareJobsRequest__Output as _weir_v1_ListShareJobsRequest__Output } from './weir/v1/ListShareJobsRequest.ts';
import type { ListShareJobsResponse as _weir_v1_ListShareJobsResponse, ListShareJobsResponse__Output as _weir_v1_ListShareJobsResponse__Output } from './weir/v1/ListShareJobsResponse.ts';
import type { LoadedShare as _weir_v1_LoadedShare, LoadedShare__Output as _weir_v1_LoadedShare__Output } from './weir/v1/LoadedShare.ts';
import type { LogChange as _weir_v1_LogChange, LogChange__Output as _weir_v1_LogChange__Output } from './weir/v1/LogChange.ts';
import type { MarkerResult as _weir_v1_MarkerResult, MarkerResult__Output as _weir_v1_MarkerResult__Output } from './weir/v1/MarkerResult.ts';
import type { MirroredGroupOffset as _weir_v1_MirroredGroupOffset, MirroredGroupOffset__Output as _weir_v1_MirroredGroupOffset__Output } from './weir/v1/MirroredGroupOffset.ts';
import type { MirroredGroupTopic as _weir_v1_MirroredGroupTopic, MirroredGroupTopic__Output as _weir_v1_MirroredGroupTopic__Output } from './weir/v1/MirroredGroupTopic.ts';
import type { MissingAddOn as _weir_v1_MissingAddOn, MissingAddOn__Output as _weir_v1_MissingAddOn__Output } from './weir/v1/MissingAddOn.ts';
import type { MissingAddOns as _weir_v1_MissingAddOns, MissingAddOns__Output as _weir_v1_MissingAddOns__Output } from './weir/v1/MissingAddOns.ts';
import type { NodeClient as _weir_v1_NodeClient, NodeDefinition as _weir_v1_NodeDefinition } from './weir/v1/Node.ts';
import type { NodeEndpoint as _weir_v1_NodeEndpoint, NodeEndpoint__Output as _weir_v1_NodeEndpoint__Output } from './weir/v1/NodeEndpoint.ts';
import type { OffsetToCommit as _weir_v1_OffsetToCommit, OffsetToCommit__Output as _weir_v1_OffsetToCommit__Output } from './weir/v1/OffsetToCommit.ts';
import type { PingRequest as _weir_v1_PingRequest, PingRequest__Output as _weir_v1_PingRequest__Output } from './weir/v1/PingRequest.ts';
import type { PingResponse as _weir_v1_PingResponse, PingResponse__Output as _weir_v1_PingResponse__Output } from './weir/v1/PingResponse.ts';
import type { ProbeBucketRequest as _weir_v1_ProbeBucketRequest, ProbeBucketRequest__Output as _weir_v1_ProbeBucketRequest__Output } from './weir/v1/ProbeBucketRequest.ts';
import type { ProbeBucketResponse as _weir_v1_ProbeBucketResponse, ProbeBucketResponse__Output as _weir_v1_ProbeBucketResponse__Output } from './weir/v1/ProbeBucketResponse.ts';
import type { PublishedBatch as _weir_v1_PublishedBatch, PublishedBatch__Output as _weir_v1_PublishedBatch__Output } from './weir/v1/PublishedBatch.ts';
import type { PublishedCall as _weir_v1_PublishedCall, PublishedCall__Output as _weir_v1_PublishedCall__Output } from './weir/v1/PublishedCall.ts';
import type { PublishedResult as _weir_v1_PublishedResult, PublishedResult__Output as _weir_v1_PublishedResult__Output } from './weir/v1/PublishedResult.ts';
import type { QueueCounts as _weir_v1_QueueCounts, QueueCounts__Output as _weir_v1_QueueCounts__Output } from './weir/v1/QueueCounts.ts';
import type { QueueJob as _weir_v1_QueueJob, QueueJob__Output as _weir_v1_QueueJob__Output } from './weir/v1/QueueJob.ts';
import type { QueueJobCount as _weir_v1_QueueJobCount, QueueJobCount__Output as _weir_v1_QueueJobCount__Output } from './weir/v1/QueueJobCount.ts';
import type { QueuePartition as _weir_v1_QueuePartition, QueuePartition__Output as _weir_v1_QueuePartition__Output } from './weir/v1/QueuePartition.ts';
import type { QueueSettings as _weir_v1_QueueSettings, QueueSettings__Output as _weir_v1_QueueSettings__Output } from './weir/v1/QueueSettings.ts';
import type { QueueStatePage as _weir_v1_QueueStatePage, QueueStatePage__Output as _weir_v1_QueueStatePage__Output } from './weir/v1/QueueStatePage.ts';
import type { QueueSummary as _weir_v1_QueueSummary, QueueSummary__Output as _weir_v1_QueueSummary__Output } from './weir/v1/QueueSummary.ts';
import type { QueuesClient as _weir_v1_QueuesClient, QueuesDefinition as _weir_v1_QueuesDefinition } from './weir/v1/Queues.ts';
import type { QuorumHint as _weir_v1_QuorumHint, QuorumHint__Output as _weir_v1_QuorumHint__Output } from './weir/v1/QuorumHint.ts';
import type { ReadCopyRequest as _weir_v1_ReadCopyRequest, ReadCopyRequest__Output as _weir_v1_ReadCopyRequest__Output } from './weir/v1/ReadCopyRequest.ts';
import type { ReadCopyResponse as _weir_v1_ReadCopyResponse, ReadCopyResponse__Output as _weir_v1_ReadCopyResponse__Output } from './weir/v1/ReadCopyResponse.ts';
import type { ReadMissedMarkersRequest as _weir_v1_ReadMissedMarkersRequest, ReadMissedMarkersRequest__Output as _weir_v1_ReadMissedMarkersRequest__Output } from './weir/v1/ReadMissedMarkersRequest.ts';
import type { ReadMissedMarkersResponse as _weir_v1_ReadMissedMarkersResponse, ReadMissedMarkersResponse__Output as _weir_v1_ReadMissedMarkersResponse__Output } from './weir/v1/ReadMissedMarkersResponse.ts';
import type { ReadProducersRequest as _weir_v1_ReadProducersRequest, ReadProducersRequest__Output as _weir_v1_ReadProducersRequest__Output } from './weir/v1/ReadProducersRequest.ts';
import type { ReadProducersResponse as _weir_v1_ReadProducersResponse, ReadProducersResponse__Output as _weir_v1_ReadProducersResponse__Output } from './weir/v1/ReadProducersResponse.ts';
import type { Rebalance as _weir_v1_Rebalance, Rebalance__Output as _weir_v1_Rebalance__Output } from './weir/v1/Rebalance.ts';
import type { Record as _weir_v1_Record, Record__Output as _weir_v1_Record__Output } from './weir/v1/Record.ts';
import type { RedriveCursor as _weir_v1_RedriveCursor, RedriveCursor__Output as _weir_v1_RedriveCursor__Output } from './weir/v1/RedriveCursor.ts';
import type { RedriveQueueRequest as _weir_v1_RedriveQueueRequest, RedriveQueueRequest__Output as _weir_v1_RedriveQueueRequest__Output } from './weir/v1/RedriveQueueRequest.ts';
import type { RedriveQueueResponse as _weir_v1_RedriveQueueResponse, RedriveQueueResponse__Output as _weir_v1_RedriveQueueResponse__Output } from './weir/v1/RedriveQueueResponse.ts';
import type { RedriveRange as _weir_v1_RedriveRange, RedriveRange__Output as _weir_v1_RedriveRange__Output } from './weir/v1/RedriveRange.ts';
import type { RelayAssignment as _weir_v1_RelayAssignment, RelayAssignment__Output as _weir_v1_RelayAssignment__Output } from './weir/v1/RelayAssignment.ts';
import type { RelayPartition as _weir_v1_RelayPartition, RelayPartition__Output as _weir_v1_RelayPartition__Output } from './weir/v1/RelayPartition.ts';
import type { RelayRequest as _weir_v1_RelayRequest, RelayRequest__Output as _weir_v1_RelayRequest__Output } from './weir/v1/RelayRequest.ts';
import type { RelayResponse as _weir_v1_RelayResponse, RelayResponse__Output as _weir_v1_RelayResponse__Output } from './weir/v1/RelayResponse.ts';
import type { RelayedWorker as _weir_v1_RelayedWorker, RelayedWorker__Output as _weir_v1_RelayedWorker__Output } from './weir/v1/RelayedWorker.ts';
import type { RenewedLock as _weir_v1_RenewedLock, RenewedLock__Output as _weir_v1_RenewedLock__Output } from './weir/v1/RenewedLock.ts';
import type { ReplicaClient as _weir_v1_ReplicaClient, ReplicaDefinition as _weir_v1_ReplicaDefinition } from './weir/v1/Replica.ts';
import type { ReplicaAck as _weir_v1_ReplicaAck, ReplicaAck__Output as _weir_v1_ReplicaAck__Output } from './weir/v1/ReplicaAck.ts';
import type { ReplicaOpen as _weir_v1_ReplicaOpen, ReplicaOpen__Output as _weir_v1_ReplicaOpen__Output } from './weir/v1/ReplicaOpen.ts';
import type { ReplicaPush as _weir_v1_ReplicaPush, ReplicaPush__Output as _weir_v1_ReplicaPush__Output } from './weir/v1/ReplicaPush.ts';
import type { ReplicaRequest as _weir_v1_ReplicaRequest, ReplicaRequest__Output as _weir_v1_ReplicaRequest__Output } from './weir/v1/ReplicaRequest.ts';
import type { ReplicaResponse as _weir_v1_ReplicaResponse, ReplicaResponse__Output as _weir_v1_ReplicaResponse__Output } from './weir/v1/ReplicaResponse.ts';
import type { ReplicaSubscribe as _weir_v1_ReplicaSubscribe, ReplicaSubscribe__Output as _weir_v1_ReplicaSubscribe__Output } from './weir/v1/ReplicaSubscribe.ts';
import type { RequestPermitsRequest as _weir_v1_RequestPermitsRequest, RequestPermitsRequest__Output as _weir_v1_RequestPermitsRequest__Output } from './weir/v1/RequestPermitsRequest.ts';
import type { RequestPermitsResponse as _weir_v1_RequestPermitsResponse, RequestPermitsResponse__Output as _weir_v1_RequestPermitsResponse__Output } from './weir/v1/RequestPermitsResponse.ts';
import type { RequeueResult as _weir_v1_RequeueResult, RequeueResult__Output as _weir_v1_RequeueResult__Output } from './weir/v1/RequeueResult.ts';
import type { RequeueSharesRequest as _weir_v1_RequeueSharesRequest, RequeueSharesRequest__Output as _weir_v1_RequeueSharesRequest__Output } from './weir/v1/RequeueSharesRequest.ts';
import type { RequeueSharesResponse as _weir_v1_RequeueSharesResponse, RequeueSharesResponse__Output as _weir_v1_RequeueSharesResponse__Output } from './weir/v1/RequeueSharesResponse.ts';
import type { RequeuedShare as _weir_v1_RequeuedShare, RequeuedShare__Output as _weir_v1_RequeuedShare__Output } from './weir/v1/RequeuedShare.ts';
import type { ResetOffsetsRequest as _weir_v1_ResetOffsetsRequest, ResetOffsetsRequest__Output as _weir_v1_ResetOffsetsRequest__Output } from './weir/v1/ResetOffsetsRequest.ts';
import type { ResetOffsetsResponse as _weir_v1_ResetOffsetsResponse, ResetOffsetsResponse__Output as _weir_v1_ResetOffsetsResponse__Output } from './weir/v1/ResetOffsetsResponse.ts';
import type { ResetPartition as _weir_v1_ResetPartition, ResetPartition__Output as _weir_v1_ResetPartition__Output } from './weir/v1/ResetPartition.ts';
import type { RestoreClusterRequest as _weir_v1_RestoreClusterRequest, RestoreClusterRequest__Output as _weir_v1_RestoreClusterRequest__Output } from './weir/v1/RestoreClusterRequest.ts';
import type { RestoreClusterResponse as _weir_v1_RestoreClusterResponse, RestoreClusterResponse__Output as _weir_v1_RestoreClusterResponse__Output } from './weir/v1/RestoreClusterResponse.ts';
import type { RestoreDelay as _weir_v1_RestoreDelay, RestoreDelay__Output as _weir_v1_RestoreDelay__Output } from './weir/v1/RestoreDelay.ts';
import type { RestorePointSummary as _weir_v1_RestorePointSummary, RestorePointSummary__Output as _weir_v1_RestorePointSummary__Output } from './weir/v1/RestorePointSummary.ts';
import type { RestoreTopicRequest as _weir_v1_RestoreTopicRequest, RestoreTopicRequest__Output as _weir_v1_RestoreTopicRequest__Output } from './weir/v1/RestoreTopicRequest.ts';
import type { RestoredPartitions as _weir_v1_RestoredPartitions, RestoredPartitions__Output as _weir_v1_RestoredPartitions__Output } from './weir/v1/RestoredPartitions.ts';
import type { RestoredTopic as _weir_v1_RestoredTopic, RestoredTopic__Output as _weir_v1_RestoredTopic__Output } from './weir/v1/RestoredTopic.ts';
import type { RunBackupRoundRequest as _weir_v1_RunBackupRoundRequest, RunBackupRoundRequest__Output as _weir_v1_RunBackupRoundRequest__Output } from './weir/v1/RunBackupRoundRequest.ts';
import type { RunBackupRoundResponse as _weir_v1_RunBackupRoundResponse, RunBackupRoundResponse__Output as _weir_v1_RunBackupRoundResponse__Output } from './weir/v1/RunBackupRoundResponse.ts';
import type { Settlement as _weir_v1_Settlement, Settlement__Output as _weir_v1_Settlement__Output } from './weir/v1/Settlement.ts';
import type { ShareInspection as _weir_v1_ShareInspection, ShareInspection__Output as _weir_v1_ShareInspection__Output } from './weir/v1/ShareInspection.ts';
import type { SharePage as _weir_v1_SharePage, SharePage__Output as _weir_v1_SharePage__Output } from './weir/v1/SharePage.ts';
import type { ShareStateResult as _weir_v1_ShareStateResult, ShareStateResult__Output as _weir_v1_ShareStateResult__Output } from './weir/v1/ShareStateResult.ts';
import type { ShareStateUpdate as _weir_v1_ShareStateUpdate, ShareStateUpdate__Output as _weir_v1_ShareStateUpdate__Output } from './weir/v1/ShareStateUpdate.ts';
import type { SkippedDeadLetter as _weir_v1_SkippedDeadLetter, SkippedDeadLetter__Output as _weir_v1_SkippedDeadLetter__Output } from './weir/v1/SkippedDeadLetter.ts';
import type { Status as _weir_v1_Status, Status__Output as _weir_v1_Status__Output } from './weir/v1/Status.ts';
import type { SuggestVotersResponse as _weir_v1_SuggestVotersResponse, SuggestVotersResponse__Output as _weir_v1_SuggestVotersResponse__Output } from './weir/v1/SuggestVotersResponse.ts';
import type { SyncShareStatesRequest as _weir_v1_SyncShareStatesRequest, SyncShareStatesRequest__Output as _weir_v1_SyncShareStatesRequest__Output } from './weir/v1/SyncShareStatesRequest.ts';
import type { SyncShareStatesResponse as _weir_v1_SyncShareStatesResponse, SyncShareStatesResponse__Output as _weir_v1_SyncShareStatesResponse__Output } from './weir/v1/SyncShareStatesResponse.ts';
import type { TakePointRequest as _weir_v1_TakePointRequest, TakePointRequest__Output as _weir_v1_TakePointRequest__Output } from './weir/v1/TakePointRequest.ts';
import type { TakePointResponse as _weir_v1_TakePointResponse, TakePointResponse__Output as _weir_v1_TakePointResponse__Output } from './weir/v1/TakePointResponse.ts';
import type { TopicToBackUp as _weir_v1_TopicToBackUp, TopicToBackUp__Output as _weir_v1_TopicToBackUp__Output } from './weir/v1/TopicToBackUp.ts';
import type { Transaction as _weir_v1_Transaction, Transaction__Output as _weir_v1_Transaction__Output } from './weir/v1/Transaction.ts';
import type { TransactionMarker as _weir_v1_TransactionMarker, TransactionMarker__Output as _weir_v1_TransactionMarker__Output } from './weir/v1/TransactionMarker.ts';
import type { TransactionPart as _weir_v1_TransactionPart, TransactionPart__Output as _weir_v1_TransactionPart__Output } from './weir/v1/TransactionPart.ts';
import type { UnlistedPartition as _weir_v1_UnlistedPartition, UnlistedPartition__Output as _weir_v1_UnlistedPartition__Output } from './weir/v1/UnlistedPartition.ts';
import type { UploadBackupRequest as _weir_v1_UploadBackupRequest, UploadBackupRequest__Output as _weir_v1_UploadBackupRequest__Output } from './weir/v1/UploadBackupRequest.ts';
import type { UploadBackupResponse as _weir_v1_UploadBackupResponse, UploadBackupResponse__Output as _weir_v1_UploadBackupResponse__Output } from './weir/v1/UploadBackupResponse.ts';
import type { VerifyBackupRequest as _weir_v1_VerifyBackupRequest, VerifyBackupRequest__Output as _weir_v1_VerifyBackupRequest__Output } from './weir/v1/VerifyBackupRequest.ts';
import type { VerifyBackupResponse as _weir_v1_VerifyBackupResponse, VerifyBackupResponse__Output as _weir_v1_VerifyBackupResponse__Output } from './weir/v1/VerifyBackupResponse.ts';
import type { WorkOpen as _weir_v1_WorkOpen, WorkOpen__Output as _weir_v1_WorkOpen__Output } from './weir/v1/WorkOpen.ts';
import type { WorkRequest as _weir_v1_WorkRequest, WorkRequest__Output as _weir_v1_WorkRequest__Output } from './weir/v1/WorkRequest.ts';
import type { WorkResponse as _weir_v1_WorkResponse, WorkResponse__Output as _weir_v1_WorkResponse__Output } from './weir/v1/WorkResponse.ts';
import type { WorkerHeartbeatRequest as _weir_v1_WorkerHeartbeatRequest, WorkerHeartbeatRequest__Output as _weir_v1_WorkerHeartbeatRequest__Output } from './weir/v1/WorkerHeartbeatRequest.ts';
import type { WorkerHeartbeatResponse as _weir_v1_WorkerHeartbeatResponse, WorkerHeartbeatResponse__Output as _weir_v1_WorkerHeartbeatResponse__Output } from './weir/v1/WorkerHeartbeatResponse.ts';
import type { WriteMarkersRequest as _weir_v1_WriteMarkersRequest, WriteMarkersRequest__Output as _weir_v1_WriteMarkersRequest__Output } from './weir/v1/WriteMarkersRequest.ts';
import type { WriteMarkersResponse as _weir_v1_WriteMarkersResponse, WriteMarkersResponse__Output as _weir_v1_WriteMarkersResponse__Output } from './weir/v1/WriteMarkersResponse.ts';

type SubtypeConstructor<Constructor extends new (...args: any) => any, Subtype> = {
  new(...args: ConstructorParameters<Constructor>): Subtype;
};

export interface ProtoGrpcType {
  weir: {
    v1: {
      AllowCompactionRequest: MessageTypeDefinition<_weir_v1_AllowCompactionRequest, _weir_v1_AllowCompactionRequest__Output>
      AllowCompactionResponse: MessageTypeDefinition<_weir_v1_AllowCompactionResponse, _weir_v1_AllowCompactionResponse__Output>
      AlterJobResponse: MessageTypeDefinition<_weir_v1_AlterJobResponse, _weir_v1_AlterJobResponse__Output>
      AlterShareJobRequest: MessageTypeDefinition<_weir_v1_AlterShareJobRequest, _weir_v1_AlterShareJobRequest__Output>
      AnnounceJobsRequest: MessageTypeDefinition<_weir_v1_AnnounceJobsRequest, _weir_v1_AnnounceJobsRequest__Output>
      AnnounceJobsResponse: MessageTypeDefinition<_weir_v1_AnnounceJobsResponse, _weir_v1_AnnounceJobsResponse__Output>
      AppendPublishedRequest: MessageTypeDefinition<_weir_v1_AppendPublishedRequest, _weir_v1_AppendPublishedRequest__Output>
      AppendPublishedResponse: MessageTypeDefinition<_weir_v1_AppendPublishedResponse, _weir_v1_AppendPublishedResponse__Output>
      AssignedPartition: MessageTypeDefinition<_weir_v1_AssignedPartition, _weir_v1_AssignedPartition__Output>
      BackedUpLog: MessageTypeDefinition<_weir_v1_BackedUpLog, _weir_v1_BackedUpLog__Output>
      BackupDamage: MessageTypeDefinition<_weir_v1_BackupDamage, _weir_v1_BackupDamage__Output>
      BackupFindings: MessageTypeDefinition<_weir_v1_BackupFindings, _weir_v1_BackupFindings__Output>
      BackupProblem: MessageTypeDefinition<_weir_v1_BackupProblem, _weir_v1_BackupProblem__Output>
      Backups: SubtypeConstructor<typeof grpc.Client, _weir_v1_BackupsClient> & { service: _weir_v1_BackupsDefinition }
      BrokerUsage: MessageTypeDefinition<_weir_v1_BrokerUsage, _weir_v1_BrokerUsage__Output>
      BucketStatus: MessageTypeDefinition<_weir_v1_BucketStatus, _weir_v1_BucketStatus__Output>
      CleanupHold: MessageTypeDefinition<_weir_v1_CleanupHold, _weir_v1_CleanupHold__Output>
      CommitOffsetsRequest: MessageTypeDefinition<_weir_v1_CommitOffsetsRequest, _weir_v1_CommitOffsetsRequest__Output>
      CommitOffsetsResponse: MessageTypeDefinition<_weir_v1_CommitOffsetsResponse, _weir_v1_CommitOffsetsResponse__Output>
      CommittedOffset: MessageTypeDefinition<_weir_v1_CommittedOffset, _weir_v1_CommittedOffset__Output>
      CommittedPartition: MessageTypeDefinition<_weir_v1_CommittedPartition, _weir_v1_CommittedPartition__Output>
      CommittedPosition: MessageTypeDefinition<_weir_v1_CommittedPosition, _weir_v1_CommittedPosition__Output>
      ConfigEntry: MessageTypeDefinition<_weir_v1_ConfigEntry, _weir_v1_ConfigEntry__Output>
      CopiedMarker: MessageTypeDefinition<_weir_v1_CopiedMarker, _weir_v1_CopiedMarker__Output>
      CopyCut: MessageTypeDefinition<_weir_v1_CopyCut, _weir_v1_CopyCut__Output>
      CopyGroupsRequest: MessageTypeDefinition<_weir_v1_CopyGroupsRequest, _weir_v1_CopyGroupsRequest__Output>
      CopyGroupsResponse: MessageTypeDefinition<_weir_v1_CopyGroupsResponse, _weir_v1_CopyGroupsResponse__Output>
      CopyHole: MessageTypeDefinition<_weir_v1_CopyHole, _weir_v1_CopyHole__Output>
      CopyReport: MessageTypeDefinition<_weir_v1_CopyReport, _weir_v1_CopyReport__Output>
      CopyShareStatesRequest: MessageTypeDefinition<_weir_v1_CopyShareStatesRequest, _weir_v1_CopyShareStatesRequest__Output>
      CountUnfinishedJobsRequest: MessageTypeDefinition<_weir_v1_CountUnfinishedJobsRequest, _weir_v1_CountUnfinishedJobsRequest__Output>
      CountUnfinishedJobsResponse: MessageTypeDefinition<_weir_v1_CountUnfinishedJobsResponse, _weir_v1_CountUnfinishedJobsResponse__Output>
      CutBackupRequest: MessageTypeDefinition<_weir_v1_CutBackupRequest, _weir_v1_CutBackupRequest__Output>
      CutBackupResponse: MessageTypeDefinition<_weir_v1_CutBackupResponse, _weir_v1_CutBackupResponse__Output>
      DamagedRange: MessageTypeDefinition<_weir_v1_DamagedRange, _weir_v1_DamagedRange__Output>
      DeadLetterPosition: MessageTypeDefinition<_weir_v1_DeadLetterPosition, _weir_v1_DeadLetterPosition__Output>
      DelayingQueue: MessageTypeDefinition<_weir_v1_DelayingQueue, _weir_v1_DelayingQueue__Output>
      DeleteGroupsRequest: MessageTypeDefinition<_weir_v1_DeleteGroupsRequest, _weir_v1_DeleteGroupsRequest__Output>
      DeleteGroupsResponse: MessageTypeDefinition<_weir_v1_DeleteGroupsResponse, _weir_v1_DeleteGroupsResponse__Output>
      DeleteQueueRequest: MessageTypeDefinition<_weir_v1_DeleteQueueRequest, _weir_v1_DeleteQueueRequest__Output>
      DeleteQueueResponse: MessageTypeDefinition<_weir_v1_DeleteQueueResponse, _weir_v1_DeleteQueueResponse__Output>
      DeletedGroup: MessageTypeDefinition<_weir_v1_DeletedGroup, _weir_v1_DeletedGroup__Output>
      DescribeBackupRequest: MessageTypeDefinition<_weir_v1_DescribeBackupRequest, _weir_v1_DescribeBackupRequest__Output>
      DescribeBackupResponse: MessageTypeDefinition<_weir_v1_DescribeBackupResponse, _weir_v1_DescribeBackupResponse__Output>
      DescribeGroupsRequest: MessageTypeDefinition<_weir_v1_DescribeGroupsRequest, _weir_v1_DescribeGroupsRequest__Output>
      DescribeGroupsResponse: MessageTypeDefinition<_weir_v1_DescribeGroupsResponse, _weir_v1_DescribeGroupsResponse__Output>
      DescribeNodeRequest: MessageTypeDefinition<_weir_v1_DescribeNodeRequest, _weir_v1_DescribeNodeRequest__Output>
      DescribeNodeResponse: MessageTypeDefinition<_weir_v1_DescribeNodeResponse, _weir_v1_DescribeNodeResponse__Output>
      DescribeQueueRequest: MessageTypeDefinition<_weir_v1_DescribeQueueRequest, _weir_v1_DescribeQueueRequest__Output>
      DescribeQueueResponse: MessageTypeDefinition<_weir_v1_DescribeQueueResponse, _weir_v1_DescribeQueueResponse__Output>
      DescribeRestoreRequest: MessageTypeDefinition<_weir_v1_DescribeRestoreRequest, _weir_v1_DescribeRestoreRequest__Output>
      DescribeRestoreResponse: MessageTypeDefinition<_weir_v1_DescribeRestoreResponse, _weir_v1_DescribeRestoreResponse__Output>
      Divergence: MessageTypeDefinition<_weir_v1_Divergence, _weir_v1_Divergence__Output>
      EarlierArchive: MessageTypeDefinition<_weir_v1_EarlierArchive, _weir_v1_EarlierArchive__Output>
      ExportDeadLettersRequest: MessageTypeDefinition<_weir_v1_ExportDeadLettersRequest, _weir_v1_ExportDeadLettersRequest__Output>
      ExportDeadLettersResponse: MessageTypeDefinition<_weir_v1_ExportDeadLettersResponse, _weir_v1_ExportDeadLettersResponse__Output>
      ExportQueueStatesRequest: MessageTypeDefinition<_weir_v1_ExportQueueStatesRequest, _weir_v1_ExportQueueStatesRequest__Output>
      ExportQueueStatesResponse: MessageTypeDefinition<_weir_v1_ExportQueueStatesResponse, _weir_v1_ExportQueueStatesResponse__Output>
      ExportedDeadLetter: MessageTypeDefinition<_weir_v1_ExportedDeadLetter, _weir_v1_ExportedDeadLetter__Output>
      ExportedQueueState: MessageTypeDefinition<_weir_v1_ExportedQueueState, _weir_v1_ExportedQueueState__Output>
      FailedSettlement: MessageTypeDefinition<_weir_v1_FailedSettlement, _weir_v1_FailedSettlement__Output>
      FetchOffsetsRequest: MessageTypeDefinition<_weir_v1_FetchOffsetsRequest, _weir_v1_FetchOffsetsRequest__Output>
      FetchOffsetsResponse: MessageTypeDefinition<_weir_v1_FetchOffsetsResponse, _weir_v1_FetchOffsetsResponse__Output>
      FullTable: MessageTypeDefinition<_weir_v1_FullTable, _weir_v1_FullTable__Output>
      FullTables: MessageTypeDefinition<_weir_v1_FullTables, _weir_v1_FullTables__Output>
      GroupCopy: MessageTypeDefinition<_weir_v1_GroupCopy, _weir_v1_GroupCopy__Output>
      GroupCopyOffset: MessageTypeDefinition<_weir_v1_GroupCopyOffset, _weir_v1_GroupCopyOffset__Output>
      GroupCopyResult: MessageTypeDefinition<_weir_v1_GroupCopyResult, _weir_v1_GroupCopyResult__Output>
      GroupCopyTopic: MessageTypeDefinition<_weir_v1_GroupCopyTopic, _weir_v1_GroupCopyTopic__Output>
      GroupDescription: MessageTypeDefinition<_weir_v1_GroupDescription, _weir_v1_GroupDescription__Output>
      GroupLag: MessageTypeDefinition<_weir_v1_GroupLag, _weir_v1_GroupLag__Output>
      GroupListing: MessageTypeDefinition<_weir_v1_GroupListing, _weir_v1_GroupListing__Output>
      GroupMember: MessageTypeDefinition<_weir_v1_GroupMember, _weir_v1_GroupMember__Output>
      GroupPartition: MessageTypeDefinition<_weir_v1_GroupPartition, _weir_v1_GroupPartition__Output>
      GroupSelection: MessageTypeDefinition<_weir_v1_GroupSelection, _weir_v1_GroupSelection__Output>
      GroupSummary: MessageTypeDefinition<_weir_v1_GroupSummary, _weir_v1_GroupSummary__Output>
      Groups: SubtypeConstructor<typeof grpc.Client, _weir_v1_GroupsClient> & { service: _weir_v1_GroupsDefinition }
      Header: MessageTypeDefinition<_weir_v1_Header, _weir_v1_Header__Output>
      HeldLetter: MessageTypeDefinition<_weir_v1_HeldLetter, _weir_v1_HeldLetter__Output>
      HeldTopic: MessageTypeDefinition<_weir_v1_HeldTopic, _weir_v1_HeldTopic__Output>
      HeldTopics: MessageTypeDefinition<_weir_v1_HeldTopics, _weir_v1_HeldTopics__Output>
      InspectBackupRequest: MessageTypeDefinition<_weir_v1_InspectBackupRequest, _weir_v1_InspectBackupRequest__Output>
      InspectBackupResponse: MessageTypeDefinition<_weir_v1_InspectBackupResponse, _weir_v1_InspectBackupResponse__Output>
      InspectCopiesRequest: MessageTypeDefinition<_weir_v1_InspectCopiesRequest, _weir_v1_InspectCopiesRequest__Output>
      InspectCopiesResponse: MessageTypeDefinition<_weir_v1_InspectCopiesResponse, _weir_v1_InspectCopiesResponse__Output>
      InspectRestoreRequest: MessageTypeDefinition<_weir_v1_InspectRestoreRequest, _weir_v1_InspectRestoreRequest__Output>
      InspectRestoreResponse: MessageTypeDefinition<_weir_v1_InspectRestoreResponse, _weir_v1_InspectRestoreResponse__Output>
      InspectSharesRequest: MessageTypeDefinition<_weir_v1_InspectSharesRequest, _weir_v1_InspectSharesRequest__Output>
      InspectSharesResponse: MessageTypeDefinition<_weir_v1_InspectSharesResponse, _weir_v1_InspectSharesResponse__Output>
      InspectedCopy: MessageTypeDefinition<_weir_v1_InspectedCopy, _weir_v1_InspectedCopy__Output>
      InspectedShare: MessageTypeDefinition<_weir_v1_InspectedShare, _weir_v1_InspectedShare__Output>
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
      JoinStatus: MessageTypeDefinition<_weir_v1_JoinStatus, _weir_v1_JoinStatus__Output>
      JoinTransactionRequest: MessageTypeDefinition<_weir_v1_JoinTransactionRequest, _weir_v1_JoinTransactionRequest__Output>
      JoinTransactionResponse: MessageTypeDefinition<_weir_v1_JoinTransactionResponse, _weir_v1_JoinTransactionResponse__Output>
      KnownEpochRequest: MessageTypeDefinition<_weir_v1_KnownEpochRequest, _weir_v1_KnownEpochRequest__Output>
      KnownEpochResponse: MessageTypeDefinition<_weir_v1_KnownEpochResponse, _weir_v1_KnownEpochResponse__Output>
      KnownQueueState: MessageTypeDefinition<_weir_v1_KnownQueueState, _weir_v1_KnownQueueState__Output>
      Leader: MessageTypeDefinition<_weir_v1_Leader, _weir_v1_Leader__Output>
      LetterReference: MessageTypeDefinition<_weir_v1_LetterReference, _weir_v1_LetterReference__Output>
      LinkedPartitions: MessageTypeDefinition<_weir_v1_LinkedPartitions, _weir_v1_LinkedPartitions__Output>
      ListDelayingQueuesRequest: MessageTypeDefinition<_weir_v1_ListDelayingQueuesRequest, _weir_v1_ListDelayingQueuesRequest__Output>
      ListDelayingQueuesResponse: MessageTypeDefinition<_weir_v1_ListDelayingQueuesResponse, _weir_v1_ListDelayingQueuesResponse__Output>
      ListGroupsRequest: MessageTypeDefinition<_weir_v1_ListGroupsRequest, _weir_v1_ListGroupsRequest__Output>
      ListGroupsResponse: MessageTypeDefinition<_weir_v1_ListGroupsResponse, _weir_v1_ListGroupsResponse__Output>
      ListJobsRequest: MessageTypeDefinition<_weir_v1_ListJobsRequest, _weir_v1_ListJobsRequest__Output>
      ListJobsResponse: MessageTypeDefinition<_weir_v1_ListJobsResponse, _weir_v1_ListJobsResponse__Output>
      ListMirroredOffsetsRequest: MessageTypeDefinition<_weir_v1_ListMirroredOffsetsRequest, _weir_v1_ListMirroredOffsetsRequest__Output>
      ListMirroredOffsetsResponse: MessageTypeDefinition<_weir_v1_ListMirroredOffsetsResponse, _weir_v1_ListMirroredOffsetsResponse__Output>
      ListQueuesRequest: MessageTypeDefinition<_weir_v1_ListQueuesRequest, _weir_v1_ListQueuesRequest__Output>
      ListQueuesResponse: MessageTypeDefinition<_weir_v1_ListQueuesResponse, _weir_v1_ListQueuesResponse__Output>
      ListShareJobsRequest: MessageTypeDefinition<_weir_v1_ListShareJobsRequest, _weir_v1_ListShareJobsRequest__Output>
      ListShareJobsResponse: MessageTypeDefinition<_weir_v1_ListShareJobsResponse, _weir_v1_ListShareJobsResponse__Output>
      LoadedShare: MessageTypeDefinition<_weir_v1_LoadedShare, _weir_v1_LoadedShare__Output>
      LogChange: MessageTypeDefinition<_weir_v1_LogChange, _weir_v1_LogChange__Output>
      MarkerResult: MessageTypeDefinition<_weir_v1_MarkerResult, _weir_v1_MarkerResult__Output>
      MirroredGroupOffset: MessageTypeDefinition<_weir_v1_MirroredGroupOffset, _weir_v1_MirroredGroupOffset__Output>
      MirroredGroupTopic: MessageTypeDefinition<_weir_v1_MirroredGroupTopic, _weir_v1_MirroredGroupTopic__Output>
      MissingAddOn: MessageTypeDefinition<_weir_v1_MissingAddOn, _weir_v1_MissingAddOn__Output>
      MissingAddOns: MessageTypeDefinition<_weir_v1_MissingAddOns, _weir_v1_MissingAddOns__Output>
      Node: SubtypeConstructor<typeof grpc.Client, _weir_v1_NodeClient> & { service: _weir_v1_NodeDefinition }
      NodeEndpoint: MessageTypeDefinition<_weir_v1_NodeEndpoint, _weir_v1_NodeEndpoint__Output>
      OffsetToCommit: MessageTypeDefinition<_weir_v1_OffsetToCommit, _weir_v1_OffsetToCommit__Output>
      PingRequest: MessageTypeDefinition<_weir_v1_PingRequest, _weir_v1_PingRequest__Output>
      PingResponse: MessageTypeDefinition<_weir_v1_PingResponse, _weir_v1_PingResponse__Output>
      ProbeBucketRequest: MessageTypeDefinition<_weir_v1_ProbeBucketRequest, _weir_v1_ProbeBucketRequest__Output>
      ProbeBucketResponse: MessageTypeDefinition<_weir_v1_ProbeBucketResponse, _weir_v1_ProbeBucketResponse__Output>
      PublishedBatch: MessageTypeDefinition<_weir_v1_PublishedBatch, _weir_v1_PublishedBatch__Output>
      PublishedCall: MessageTypeDefinition<_weir_v1_PublishedCall, _weir_v1_PublishedCall__Output>
      PublishedResult: MessageTypeDefinition<_weir_v1_PublishedResult, _weir_v1_PublishedResult__Output>
      QueueCounts: MessageTypeDefinition<_weir_v1_QueueCounts, _weir_v1_QueueCounts__Output>
      QueueJob: MessageTypeDefinition<_weir_v1_QueueJob, _weir_v1_QueueJob__Output>
      QueueJobCount: MessageTypeDefinition<_weir_v1_QueueJobCount, _weir_v1_QueueJobCount__Output>
      QueuePartition: MessageTypeDefinition<_weir_v1_QueuePartition, _weir_v1_QueuePartition__Output>
      QueueSettings: MessageTypeDefinition<_weir_v1_QueueSettings, _weir_v1_QueueSettings__Output>
      QueueStatePage: MessageTypeDefinition<_weir_v1_QueueStatePage, _weir_v1_QueueStatePage__Output>
      QueueSummary: MessageTypeDefinition<_weir_v1_QueueSummary, _weir_v1_QueueSummary__Output>
      Queues: SubtypeConstructor<typeof grpc.Client, _weir_v1_QueuesClient> & { service: _weir_v1_QueuesDefinition }
      QuorumHint: MessageTypeDefinition<_weir_v1_QuorumHint, _weir_v1_QuorumHint__Output>
      ReadCopyRequest: MessageTypeDefinition<_weir_v1_ReadCopyRequest, _weir_v1_ReadCopyRequest__Output>
      ReadCopyResponse: MessageTypeDefinition<_weir_v1_ReadCopyResponse, _weir_v1_ReadCopyResponse__Output>
      ReadMissedMarkersRequest: MessageTypeDefinition<_weir_v1_ReadMissedMarkersRequest, _weir_v1_ReadMissedMarkersRequest__Output>
      ReadMissedMarkersResponse: MessageTypeDefinition<_weir_v1_ReadMissedMarkersResponse, _weir_v1_ReadMissedMarkersResponse__Output>
      ReadProducersRequest: MessageTypeDefinition<_weir_v1_ReadProducersRequest, _weir_v1_ReadProducersRequest__Output>
      ReadProducersResponse: MessageTypeDefinition<_weir_v1_ReadProducersResponse, _weir_v1_ReadProducersResponse__Output>
      Rebalance: MessageTypeDefinition<_weir_v1_Rebalance, _weir_v1_Rebalance__Output>
      Record: MessageTypeDefinition<_weir_v1_Record, _weir_v1_Record__Output>
      RedriveCursor: MessageTypeDefinition<_weir_v1_RedriveCursor, _weir_v1_RedriveCursor__Output>
      RedriveQueueRequest: MessageTypeDefinition<_weir_v1_RedriveQueueRequest, _weir_v1_RedriveQueueRequest__Output>
      RedriveQueueResponse: MessageTypeDefinition<_weir_v1_RedriveQueueResponse, _weir_v1_RedriveQueueResponse__Output>
      RedriveRange: MessageTypeDefinition<_weir_v1_RedriveRange, _weir_v1_RedriveRange__Output>
      RelayAssignment: MessageTypeDefinition<_weir_v1_RelayAssignment, _weir_v1_RelayAssignment__Output>
      RelayPartition: MessageTypeDefinition<_weir_v1_RelayPartition, _weir_v1_RelayPartition__Output>
      RelayRequest: MessageTypeDefinition<_weir_v1_RelayRequest, _weir_v1_RelayRequest__Output>
      RelayResponse: MessageTypeDefinition<_weir_v1_RelayResponse, _weir_v1_RelayResponse__Output>
      RelayedWorker: MessageTypeDefinition<_weir_v1_RelayedWorker, _weir_v1_RelayedWorker__Output>
      RenewedLock: MessageTypeDefinition<_weir_v1_RenewedLock, _weir_v1_RenewedLock__Output>
      Replica: SubtypeConstructor<typeof grpc.Client, _weir_v1_ReplicaClient> & { service: _weir_v1_ReplicaDefinition }
      ReplicaAck: MessageTypeDefinition<_weir_v1_ReplicaAck, _weir_v1_ReplicaAck__Output>
      ReplicaOpen: MessageTypeDefinition<_weir_v1_ReplicaOpen, _weir_v1_ReplicaOpen__Output>
      ReplicaPush: MessageTypeDefinition<_weir_v1_ReplicaPush, _weir_v1_ReplicaPush__Output>
      ReplicaRequest: MessageTypeDefinition<_weir_v1_ReplicaRequest, _weir_v1_ReplicaRequest__Output>
      ReplicaResponse: MessageTypeDefinition<_weir_v1_ReplicaResponse, _weir_v1_ReplicaResponse__Output>
      ReplicaSubscribe: MessageTypeDefinition<_weir_v1_ReplicaSubscribe, _weir_v1_ReplicaSubscribe__Output>
      RequestPermitsRequest: MessageTypeDefinition<_weir_v1_RequestPermitsRequest, _weir_v1_RequestPermitsRequest__Output>
      RequestPermitsResponse: MessageTypeDefinition<_weir_v1_RequestPermitsResponse, _weir_v1_RequestPermitsResponse__Output>
      RequeueResult: MessageTypeDefinition<_weir_v1_RequeueResult, _weir_v1_RequeueResult__Output>
      RequeueSharesRequest: MessageTypeDefinition<_weir_v1_RequeueSharesRequest, _weir_v1_RequeueSharesRequest__Output>
      RequeueSharesResponse: MessageTypeDefinition<_weir_v1_RequeueSharesResponse, _weir_v1_RequeueSharesResponse__Output>
      RequeuedShare: MessageTypeDefinition<_weir_v1_RequeuedShare, _weir_v1_RequeuedShare__Output>
      ResetOffsetsRequest: MessageTypeDefinition<_weir_v1_ResetOffsetsRequest, _weir_v1_ResetOffsetsRequest__Output>
      ResetOffsetsResponse: MessageTypeDefinition<_weir_v1_ResetOffsetsResponse, _weir_v1_ResetOffsetsResponse__Output>
      ResetPartition: MessageTypeDefinition<_weir_v1_ResetPartition, _weir_v1_ResetPartition__Output>
      RestoreClusterRequest: MessageTypeDefinition<_weir_v1_RestoreClusterRequest, _weir_v1_RestoreClusterRequest__Output>
      RestoreClusterResponse: MessageTypeDefinition<_weir_v1_RestoreClusterResponse, _weir_v1_RestoreClusterResponse__Output>
      RestoreDelay: MessageTypeDefinition<_weir_v1_RestoreDelay, _weir_v1_RestoreDelay__Output>
      RestorePointSummary: MessageTypeDefinition<_weir_v1_RestorePointSummary, _weir_v1_RestorePointSummary__Output>
      RestoreTopicRequest: MessageTypeDefinition<_weir_v1_RestoreTopicRequest, _weir_v1_RestoreTopicRequest__Output>
      RestoredPartitions: MessageTypeDefinition<_weir_v1_RestoredPartitions, _weir_v1_RestoredPartitions__Output>
      RestoredTopic: MessageTypeDefinition<_weir_v1_RestoredTopic, _weir_v1_RestoredTopic__Output>
      RunBackupRoundRequest: MessageTypeDefinition<_weir_v1_RunBackupRoundRequest, _weir_v1_RunBackupRoundRequest__Output>
      RunBackupRoundResponse: MessageTypeDefinition<_weir_v1_RunBackupRoundResponse, _weir_v1_RunBackupRoundResponse__Output>
      Settlement: MessageTypeDefinition<_weir_v1_Settlement, _weir_v1_Settlement__Output>
      ShareInspection: MessageTypeDefinition<_weir_v1_ShareInspection, _weir_v1_ShareInspection__Output>
      SharePage: MessageTypeDefinition<_weir_v1_SharePage, _weir_v1_SharePage__Output>
      ShareStateResult: MessageTypeDefinition<_weir_v1_ShareStateResult, _weir_v1_ShareStateResult__Output>
      ShareStateUpdate: MessageTypeDefinition<_weir_v1_ShareStateUpdate, _weir_v1_ShareStateUpdate__Output>
      SkippedDeadLetter: MessageTypeDefinition<_weir_v1_SkippedDeadLetter, _weir_v1_SkippedDeadLetter__Output>
      Status: MessageTypeDefinition<_weir_v1_Status, _weir_v1_Status__Output>
      SuggestVotersResponse: MessageTypeDefinition<_weir_v1_SuggestVotersResponse, _weir_v1_SuggestVotersResponse__Output>
      SyncShareStatesRequest: MessageTypeDefinition<_weir_v1_SyncShareStatesRequest, _weir_v1_SyncShareStatesRequest__Output>
      SyncShareStatesResponse: MessageTypeDefinition<_weir_v1_SyncShareStatesResponse, _weir_v1_SyncShareStatesResponse__Output>
      TakePointRequest: MessageTypeDefinition<_weir_v1_TakePointRequest, _weir_v1_TakePointRequest__Output>
      TakePointResponse: MessageTypeDefinition<_weir_v1_TakePointResponse, _weir_v1_TakePointResponse__Output>
      TopicToBackUp: MessageTypeDefinition<_weir_v1_TopicToBackUp, _weir_v1_TopicToBackUp__Output>
      Transaction: MessageTypeDefinition<_weir_v1_Transaction, _weir_v1_Transaction__Output>
      TransactionMarker: MessageTypeDefinition<_weir_v1_TransactionMarker, _weir_v1_TransactionMarker__Output>
      TransactionPart: MessageTypeDefinition<_weir_v1_TransactionPart, _weir_v1_TransactionPart__Output>
      UnlistedPartition: MessageTypeDefinition<_weir_v1_UnlistedPartition, _weir_v1_UnlistedPartition__Output>
      UploadBackupRequest: MessageTypeDefinition<_weir_v1_UploadBackupRequest, _weir_v1_UploadBackupRequest__Output>
      UploadBackupResponse: MessageTypeDefinition<_weir_v1_UploadBackupResponse, _weir_v1_UploadBackupResponse__Output>
      VerifyBackupRequest: MessageTypeDefinition<_weir_v1_VerifyBackupRequest, _weir_v1_VerifyBackupRequest__Output>
      VerifyBackupResponse: MessageTypeDefinition<_weir_v1_VerifyBackupResponse, _weir_v1_VerifyBackupResponse__Output>
      WorkOpen: MessageTypeDefinition<_weir_v1_WorkOpen, _weir_v1_WorkOpen__Output>
      WorkRequest: MessageTypeDefinition<_weir_v1_WorkRequest, _weir_v1_WorkRequest__Output>
      WorkResponse: MessageTypeDefinition<_weir_v1_WorkResponse, _weir_v1_WorkResponse__Output>
      WorkerHeartbeatRequest: MessageTypeDefinition<_weir_v1_WorkerHeartbeatRequest, _weir_v1_WorkerHeartbeatRequest__Output>
      WorkerHeartbeatResponse: MessageTypeDefinition<_weir_v1_WorkerHeartbeatResponse, _weir_v1_WorkerHeartbeatResponse__Output>
      WriteMarkersRequest: MessageTypeDefinition<_weir_v1_WriteMarkersRequest, _weir_v1_WriteMarkersRequest__Output>
      WriteMarkersResponse: MessageTypeDefinition<_weir_v1_WriteMarkersResponse, _weir_v1_WriteMarkersResponse__Output>
    }
  }
}

