import type * as grpc from '@grpc/grpc-js';
import type { EnumTypeDefinition, MessageTypeDefinition } from '@grpc/proto-loader';

import type { BrokerUsage as _weir_v1_BrokerUsage, BrokerUsage__Output as _weir_v1_BrokerUsage__Output } from './weir/v1/BrokerUsage.ts';
import type { BucketStatus as _weir_v1_BucketStatus, BucketStatus__Output as _weir_v1_BucketStatus__Output } from './weir/v1/BucketStatus.ts';
import type { CleanupHold as _weir_v1_CleanupHold, CleanupHold__Output as _weir_v1_CleanupHold__Output } from './weir/v1/CleanupHold.ts';
import type { ConfigEntry as _weir_v1_ConfigEntry, ConfigEntry__Output as _weir_v1_ConfigEntry__Output } from './weir/v1/ConfigEntry.ts';
import type { DamagedRange as _weir_v1_DamagedRange, DamagedRange__Output as _weir_v1_DamagedRange__Output } from './weir/v1/DamagedRange.ts';
import type { DescribeNodeRequest as _weir_v1_DescribeNodeRequest, DescribeNodeRequest__Output as _weir_v1_DescribeNodeRequest__Output } from './weir/v1/DescribeNodeRequest.ts';
import type { DescribeNodeResponse as _weir_v1_DescribeNodeResponse, DescribeNodeResponse__Output as _weir_v1_DescribeNodeResponse__Output } from './weir/v1/DescribeNodeResponse.ts';
import type { FullTable as _weir_v1_FullTable, FullTable__Output as _weir_v1_FullTable__Output } from './weir/v1/FullTable.ts';
import type { FullTables as _weir_v1_FullTables, FullTables__Output as _weir_v1_FullTables__Output } from './weir/v1/FullTables.ts';
import type { Header as _weir_v1_Header, Header__Output as _weir_v1_Header__Output } from './weir/v1/Header.ts';
import type { HeldTopic as _weir_v1_HeldTopic, HeldTopic__Output as _weir_v1_HeldTopic__Output } from './weir/v1/HeldTopic.ts';
import type { HeldTopics as _weir_v1_HeldTopics, HeldTopics__Output as _weir_v1_HeldTopics__Output } from './weir/v1/HeldTopics.ts';
import type { JoinStatus as _weir_v1_JoinStatus, JoinStatus__Output as _weir_v1_JoinStatus__Output } from './weir/v1/JoinStatus.ts';
import type { Leader as _weir_v1_Leader, Leader__Output as _weir_v1_Leader__Output } from './weir/v1/Leader.ts';
import type { MissingAddOn as _weir_v1_MissingAddOn, MissingAddOn__Output as _weir_v1_MissingAddOn__Output } from './weir/v1/MissingAddOn.ts';
import type { MissingAddOns as _weir_v1_MissingAddOns, MissingAddOns__Output as _weir_v1_MissingAddOns__Output } from './weir/v1/MissingAddOns.ts';
import type { NodeClient as _weir_v1_NodeClient, NodeDefinition as _weir_v1_NodeDefinition } from './weir/v1/Node.ts';
import type { NodeEndpoint as _weir_v1_NodeEndpoint, NodeEndpoint__Output as _weir_v1_NodeEndpoint__Output } from './weir/v1/NodeEndpoint.ts';
import type { Record as _weir_v1_Record, Record__Output as _weir_v1_Record__Output } from './weir/v1/Record.ts';
import type { Status as _weir_v1_Status, Status__Output as _weir_v1_Status__Output } from './weir/v1/Status.ts';
import type { Transaction as _weir_v1_Transaction, Transaction__Output as _weir_v1_Transaction__Output } from './weir/v1/Transaction.ts';

type SubtypeConstructor<Constructor extends new (...args: any) => any, Subtype> = {
  new(...args: ConstructorParameters<Constructor>): Subtype;
};

export interface ProtoGrpcType {
  weir: {
    v1: {
      BrokerUsage: MessageTypeDefinition<_weir_v1_BrokerUsage, _weir_v1_BrokerUsage__Output>
      BucketStatus: MessageTypeDefinition<_weir_v1_BucketStatus, _weir_v1_BucketStatus__Output>
      CleanupHold: MessageTypeDefinition<_weir_v1_CleanupHold, _weir_v1_CleanupHold__Output>
      ConfigEntry: MessageTypeDefinition<_weir_v1_ConfigEntry, _weir_v1_ConfigEntry__Output>
      DamagedRange: MessageTypeDefinition<_weir_v1_DamagedRange, _weir_v1_DamagedRange__Output>
      DescribeNodeRequest: MessageTypeDefinition<_weir_v1_DescribeNodeRequest, _weir_v1_DescribeNodeRequest__Output>
      DescribeNodeResponse: MessageTypeDefinition<_weir_v1_DescribeNodeResponse, _weir_v1_DescribeNodeResponse__Output>
      FullTable: MessageTypeDefinition<_weir_v1_FullTable, _weir_v1_FullTable__Output>
      FullTables: MessageTypeDefinition<_weir_v1_FullTables, _weir_v1_FullTables__Output>
      Header: MessageTypeDefinition<_weir_v1_Header, _weir_v1_Header__Output>
      HeldTopic: MessageTypeDefinition<_weir_v1_HeldTopic, _weir_v1_HeldTopic__Output>
      HeldTopics: MessageTypeDefinition<_weir_v1_HeldTopics, _weir_v1_HeldTopics__Output>
      Isolation: EnumTypeDefinition
      JoinStatus: MessageTypeDefinition<_weir_v1_JoinStatus, _weir_v1_JoinStatus__Output>
      Leader: MessageTypeDefinition<_weir_v1_Leader, _weir_v1_Leader__Output>
      MissingAddOn: MessageTypeDefinition<_weir_v1_MissingAddOn, _weir_v1_MissingAddOn__Output>
      MissingAddOns: MessageTypeDefinition<_weir_v1_MissingAddOns, _weir_v1_MissingAddOns__Output>
      Node: SubtypeConstructor<typeof grpc.Client, _weir_v1_NodeClient> & { service: _weir_v1_NodeDefinition }
      NodeEndpoint: MessageTypeDefinition<_weir_v1_NodeEndpoint, _weir_v1_NodeEndpoint__Output>
      Record: MessageTypeDefinition<_weir_v1_Record, _weir_v1_Record__Output>
      Status: MessageTypeDefinition<_weir_v1_Status, _weir_v1_Status__Output>
      Transaction: MessageTypeDefinition<_weir_v1_Transaction, _weir_v1_Transaction__Output>
    }
  }
}

