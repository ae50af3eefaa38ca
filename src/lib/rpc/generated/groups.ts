import type * as grpc from '@grpc/grpc-js';
import type { EnumTypeDefinition, MessageTypeDefinition } from '@grpc/proto-loader';

import type { AssignedPartition as _weir_v1_AssignedPartition, AssignedPartition__Output as _weir_v1_AssignedPartition__Output } from './weir/v1/AssignedPartition.ts';
import type { CleanupHold as _weir_v1_CleanupHold, CleanupHold__Output as _weir_v1_CleanupHold__Output } from './weir/v1/CleanupHold.ts';
import type { CommitOffsetsRequest as _weir_v1_CommitOffsetsRequest, CommitOffsetsRequest__Output as _weir_v1_CommitOffsetsRequest__Output } from './weir/v1/CommitOffsetsRequest.ts';
import type { CommitOffsetsResponse as _weir_v1_CommitOffsetsResponse, CommitOffsetsResponse__Output as _weir_v1_CommitOffsetsResponse__Output } from './weir/v1/CommitOffsetsResponse.ts';
import type { CommittedOffset as _weir_v1_CommittedOffset, CommittedOffset__Output as _weir_v1_CommittedOffset__Output } from './weir/v1/CommittedOffset.ts';
import type { CommittedPartition as _weir_v1_CommittedPartition, CommittedPartition__Output as _weir_v1_CommittedPartition__Output } from './weir/v1/CommittedPartition.ts';
import type { ConfigEntry as _weir_v1_ConfigEntry, ConfigEntry__Output as _weir_v1_ConfigEntry__Output } from './weir/v1/ConfigEntry.ts';
import type { DamagedRange as _weir_v1_DamagedRange, DamagedRange__Output as _weir_v1_DamagedRange__Output } from './weir/v1/DamagedRange.ts';
import type { DeleteGroupsRequest as _weir_v1_DeleteGroupsRequest, DeleteGroupsRequest__Output as _weir_v1_DeleteGroupsRequest__Output } from './weir/v1/DeleteGroupsRequest.ts';
import type { DeleteGroupsResponse as _weir_v1_DeleteGroupsResponse, DeleteGroupsResponse__Output as _weir_v1_DeleteGroupsResponse__Output } from './weir/v1/DeleteGroupsResponse.ts';
import type { DeletedGroup as _weir_v1_DeletedGroup, DeletedGroup__Output as _weir_v1_DeletedGroup__Output } from './weir/v1/DeletedGroup.ts';
import type { DescribeGroupsRequest as _weir_v1_DescribeGroupsRequest, DescribeGroupsRequest__Output as _weir_v1_DescribeGroupsRequest__Output } from './weir/v1/DescribeGroupsRequest.ts';
import type { DescribeGroupsResponse as _weir_v1_DescribeGroupsResponse, DescribeGroupsResponse__Output as _weir_v1_DescribeGroupsResponse__Output } from './weir/v1/DescribeGroupsResponse.ts';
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
import type { JoinGroup as _weir_v1_JoinGroup, JoinGroup__Output as _weir_v1_JoinGroup__Output } from './weir/v1/JoinGroup.ts';
import type { JoinRequest as _weir_v1_JoinRequest, JoinRequest__Output as _weir_v1_JoinRequest__Output } from './weir/v1/JoinRequest.ts';
import type { JoinResponse as _weir_v1_JoinResponse, JoinResponse__Output as _weir_v1_JoinResponse__Output } from './weir/v1/JoinResponse.ts';
import type { Leader as _weir_v1_Leader, Leader__Output as _weir_v1_Leader__Output } from './weir/v1/Leader.ts';
import type { ListGroupsRequest as _weir_v1_ListGroupsRequest, ListGroupsRequest__Output as _weir_v1_ListGroupsRequest__Output } from './weir/v1/ListGroupsRequest.ts';
import type { ListGroupsResponse as _weir_v1_ListGroupsResponse, ListGroupsResponse__Output as _weir_v1_ListGroupsResponse__Output } from './weir/v1/ListGroupsResponse.ts';
import type { OffsetToCommit as _weir_v1_OffsetToCommit, OffsetToCommit__Output as _weir_v1_OffsetToCommit__Output } from './weir/v1/OffsetToCommit.ts';
import type { Rebalance as _weir_v1_Rebalance, Rebalance__Output as _weir_v1_Rebalance__Output } from './weir/v1/Rebalance.ts';
import type { Record as _weir_v1_Record, Record__Output as _weir_v1_Record__Output } from './weir/v1/Record.ts';
import type { ResetOffsetsRequest as _weir_v1_ResetOffsetsRequest, ResetOffsetsRequest__Output as _weir_v1_ResetOffsetsRequest__Output } from './weir/v1/ResetOffsetsRequest.ts';
import type { ResetOffsetsResponse as _weir_v1_ResetOffsetsResponse, ResetOffsetsResponse__Output as _weir_v1_ResetOffsetsResponse__Output } from './weir/v1/ResetOffsetsResponse.ts';
import type { ResetPartition as _weir_v1_ResetPartition, ResetPartition__Output as _weir_v1_ResetPartition__Output } from './weir/v1/ResetPartition.ts';
import type { Status as _weir_v1_Status, Status__Output as _weir_v1_Status__Output } from './weir/v1/Status.ts';
import type { Transaction as _weir_v1_Transaction, Transaction__Output as _weir_v1_Transaction__Output } from './weir/v1/Transaction.ts';

type SubtypeConstructor<Constructor extends new (...args: any) => any, Subtype> = {
  new(...args: ConstructorParameters<Constructor>): Subtype;
};

export interface ProtoGrpcType {
  weir: {
    v1: {
      AssignedPartition: MessageTypeDefinition<_weir_v1_AssignedPartition, _weir_v1_AssignedPartition__Output>
      CleanupHold: MessageTypeDefinition<_weir_v1_CleanupHold, _weir_v1_CleanupHold__Output>
      CommitOffsetsRequest: MessageTypeDefinition<_weir_v1_CommitOffsetsRequest, _weir_v1_CommitOffsetsRequest__Output>
      CommitOffsetsResponse: MessageTypeDefinition<_weir_v1_CommitOffsetsResponse, _weir_v1_CommitOffsetsResponse__Output>
      CommittedOffset: MessageTypeDefinition<_weir_v1_CommittedOffset, _weir_v1_CommittedOffset__Output>
      CommittedPartition: MessageTypeDefinition<_weir_v1_CommittedPartition, _weir_v1_CommittedPartition__Output>
      ConfigEntry: MessageTypeDefinition<_weir_v1_ConfigEntry, _weir_v1_ConfigEntry__Output>
      DamagedRange: MessageTypeDefinition<_weir_v1_DamagedRange, _weir_v1_DamagedRange__Output>
      DeleteGroupsRequest: MessageTypeDefinition<_weir_v1_DeleteGroupsRequest, _weir_v1_DeleteGroupsRequest__Output>
      DeleteGroupsResponse: MessageTypeDefinition<_weir_v1_DeleteGroupsResponse, _weir_v1_DeleteGroupsResponse__Output>
      DeletedGroup: MessageTypeDefinition<_weir_v1_DeletedGroup, _weir_v1_DeletedGroup__Output>
      DescribeGroupsRequest: MessageTypeDefinition<_weir_v1_DescribeGroupsRequest, _weir_v1_DescribeGroupsRequest__Output>
      DescribeGroupsResponse: MessageTypeDefinition<_weir_v1_DescribeGroupsResponse, _weir_v1_DescribeGroupsResponse__Output>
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
      JoinGroup: MessageTypeDefinition<_weir_v1_JoinGroup, _weir_v1_JoinGroup__Output>
      JoinRequest: MessageTypeDefinition<_weir_v1_JoinRequest, _weir_v1_JoinRequest__Output>
      JoinResponse: MessageTypeDefinition<_weir_v1_JoinResponse, _weir_v1_JoinResponse__Output>
      Leader: MessageTypeDefinition<_weir_v1_Leader, _weir_v1_Leader__Output>
      ListGroupsRequest: MessageTypeDefinition<_weir_v1_ListGroupsRequest, _weir_v1_ListGroupsRequest__Output>
      ListGroupsResponse: MessageTypeDefinition<_weir_v1_ListGroupsResponse, _weir_v1_ListGroupsResponse__Output>
      OffsetToCommit: MessageTypeDefinition<_weir_v1_OffsetToCommit, _weir_v1_OffsetToCommit__Output>
      Rebalance: MessageTypeDefinition<_weir_v1_Rebalance, _weir_v1_Rebalance__Output>
      Record: MessageTypeDefinition<_weir_v1_Record, _weir_v1_Record__Output>
      ResetOffsetsRequest: MessageTypeDefinition<_weir_v1_ResetOffsetsRequest, _weir_v1_ResetOffsetsRequest__Output>
      ResetOffsetsResponse: MessageTypeDefinition<_weir_v1_ResetOffsetsResponse, _weir_v1_ResetOffsetsResponse__Output>
      ResetPartition: MessageTypeDefinition<_weir_v1_ResetPartition, _weir_v1_ResetPartition__Output>
      Status: MessageTypeDefinition<_weir_v1_Status, _weir_v1_Status__Output>
      Transaction: MessageTypeDefinition<_weir_v1_Transaction, _weir_v1_Transaction__Output>
    }
  }
}

