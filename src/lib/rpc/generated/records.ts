import type * as grpc from '@grpc/grpc-js';
import type { EnumTypeDefinition, MessageTypeDefinition } from '@grpc/proto-loader';

import type { CleanupHold as _weir_v1_CleanupHold, CleanupHold__Output as _weir_v1_CleanupHold__Output } from './weir/v1/CleanupHold.ts';
import type { ConfigEntry as _weir_v1_ConfigEntry, ConfigEntry__Output as _weir_v1_ConfigEntry__Output } from './weir/v1/ConfigEntry.ts';
import type { DamagedRange as _weir_v1_DamagedRange, DamagedRange__Output as _weir_v1_DamagedRange__Output } from './weir/v1/DamagedRange.ts';
import type { Header as _weir_v1_Header, Header__Output as _weir_v1_Header__Output } from './weir/v1/Header.ts';
import type { Leader as _weir_v1_Leader, Leader__Output as _weir_v1_Leader__Output } from './weir/v1/Leader.ts';
import type { PublishRequest as _weir_v1_PublishRequest, PublishRequest__Output as _weir_v1_PublishRequest__Output } from './weir/v1/PublishRequest.ts';
import type { PublishResponse as _weir_v1_PublishResponse, PublishResponse__Output as _weir_v1_PublishResponse__Output } from './weir/v1/PublishResponse.ts';
import type { Record as _weir_v1_Record, Record__Output as _weir_v1_Record__Output } from './weir/v1/Record.ts';
import type { RecordPosition as _weir_v1_RecordPosition, RecordPosition__Output as _weir_v1_RecordPosition__Output } from './weir/v1/RecordPosition.ts';
import type { RecordsClient as _weir_v1_RecordsClient, RecordsDefinition as _weir_v1_RecordsDefinition } from './weir/v1/Records.ts';
import type { StartOffset as _weir_v1_StartOffset, StartOffset__Output as _weir_v1_StartOffset__Output } from './weir/v1/StartOffset.ts';
import type { Status as _weir_v1_Status, Status__Output as _weir_v1_Status__Output } from './weir/v1/Status.ts';
import type { SubscribeAssignment as _weir_v1_SubscribeAssignment, SubscribeAssignment__Output as _weir_v1_SubscribeAssignment__Output } from './weir/v1/SubscribeAssignment.ts';
import type { SubscribeNotice as _weir_v1_SubscribeNotice, SubscribeNotice__Output as _weir_v1_SubscribeNotice__Output } from './weir/v1/SubscribeNotice.ts';
import type { SubscribeOpen as _weir_v1_SubscribeOpen, SubscribeOpen__Output as _weir_v1_SubscribeOpen__Output } from './weir/v1/SubscribeOpen.ts';
import type { SubscribeRequest as _weir_v1_SubscribeRequest, SubscribeRequest__Output as _weir_v1_SubscribeRequest__Output } from './weir/v1/SubscribeRequest.ts';
import type { SubscribeResponse as _weir_v1_SubscribeResponse, SubscribeResponse__Output as _weir_v1_SubscribeResponse__Output } from './weir/v1/SubscribeResponse.ts';
import type { SubscribedPartition as _weir_v1_SubscribedPartition, SubscribedPartition__Output as _weir_v1_SubscribedPartition__Output } from './weir/v1/SubscribedPartition.ts';
import type { Transaction as _weir_v1_Transaction, Transaction__Output as _weir_v1_Transaction__Output } from './weir/v1/Transaction.ts';

type SubtypeConstructor<Constructor extends new (...args: any) => any, Subtype> = {
  new(...args: ConstructorParameters<Constructor>): Subtype;
};

export interface ProtoGrpcType {
  weir: {
    v1: {
      CleanupHold: MessageTypeDefinition<_weir_v1_CleanupHold, _weir_v1_CleanupHold__Output>
      ConfigEntry: MessageTypeDefinition<_weir_v1_ConfigEntry, _weir_v1_ConfigEntry__Output>
      DamagedRange: MessageTypeDefinition<_weir_v1_DamagedRange, _weir_v1_DamagedRange__Output>
      Header: MessageTypeDefinition<_weir_v1_Header, _weir_v1_Header__Output>
      Isolation: EnumTypeDefinition
      Leader: MessageTypeDefinition<_weir_v1_Leader, _weir_v1_Leader__Output>
      PublishRequest: MessageTypeDefinition<_weir_v1_PublishRequest, _weir_v1_PublishRequest__Output>
      PublishResponse: MessageTypeDefinition<_weir_v1_PublishResponse, _weir_v1_PublishResponse__Output>
      Record: MessageTypeDefinition<_weir_v1_Record, _weir_v1_Record__Output>
      RecordPosition: MessageTypeDefinition<_weir_v1_RecordPosition, _weir_v1_RecordPosition__Output>
      Records: SubtypeConstructor<typeof grpc.Client, _weir_v1_RecordsClient> & { service: _weir_v1_RecordsDefinition }
      StartOffset: MessageTypeDefinition<_weir_v1_StartOffset, _weir_v1_StartOffset__Output>
      Status: MessageTypeDefinition<_weir_v1_Status, _weir_v1_Status__Output>
      SubscribeAssignment: MessageTypeDefinition<_weir_v1_SubscribeAssignment, _weir_v1_SubscribeAssignment__Output>
      SubscribeNotice: MessageTypeDefinition<_weir_v1_SubscribeNotice, _weir_v1_SubscribeNotice__Output>
      SubscribeOpen: MessageTypeDefinition<_weir_v1_SubscribeOpen, _weir_v1_SubscribeOpen__Output>
      SubscribeRequest: MessageTypeDefinition<_weir_v1_SubscribeRequest, _weir_v1_SubscribeRequest__Output>
      SubscribeResponse: MessageTypeDefinition<_weir_v1_SubscribeResponse, _weir_v1_SubscribeResponse__Output>
      SubscribedPartition: MessageTypeDefinition<_weir_v1_SubscribedPartition, _weir_v1_SubscribedPartition__Output>
      Transaction: MessageTypeDefinition<_weir_v1_Transaction, _weir_v1_Transaction__Output>
    }
  }
}

