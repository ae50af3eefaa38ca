import type * as grpc from '@grpc/grpc-js';
import type { EnumTypeDefinition, MessageTypeDefinition } from '@grpc/proto-loader';

import type { ConfigEntry as _weir_v1_ConfigEntry, ConfigEntry__Output as _weir_v1_ConfigEntry__Output } from './weir/v1/ConfigEntry.ts';
import type { DamagedRange as _weir_v1_DamagedRange, DamagedRange__Output as _weir_v1_DamagedRange__Output } from './weir/v1/DamagedRange.ts';
import type { FailedSettlement as _weir_v1_FailedSettlement, FailedSettlement__Output as _weir_v1_FailedSettlement__Output } from './weir/v1/FailedSettlement.ts';
import type { Header as _weir_v1_Header, Header__Output as _weir_v1_Header__Output } from './weir/v1/Header.ts';
import type { Job as _weir_v1_Job, Job__Output as _weir_v1_Job__Output } from './weir/v1/Job.ts';
import type { Leader as _weir_v1_Leader, Leader__Output as _weir_v1_Leader__Output } from './weir/v1/Leader.ts';
import type { QueuesClient as _weir_v1_QueuesClient, QueuesDefinition as _weir_v1_QueuesDefinition } from './weir/v1/Queues.ts';
import type { Record as _weir_v1_Record, Record__Output as _weir_v1_Record__Output } from './weir/v1/Record.ts';
import type { Settlement as _weir_v1_Settlement, Settlement__Output as _weir_v1_Settlement__Output } from './weir/v1/Settlement.ts';
import type { Status as _weir_v1_Status, Status__Output as _weir_v1_Status__Output } from './weir/v1/Status.ts';
import type { Transaction as _weir_v1_Transaction, Transaction__Output as _weir_v1_Transaction__Output } from './weir/v1/Transaction.ts';
import type { WorkOpen as _weir_v1_WorkOpen, WorkOpen__Output as _weir_v1_WorkOpen__Output } from './weir/v1/WorkOpen.ts';
import type { WorkRequest as _weir_v1_WorkRequest, WorkRequest__Output as _weir_v1_WorkRequest__Output } from './weir/v1/WorkRequest.ts';
import type { WorkResponse as _weir_v1_WorkResponse, WorkResponse__Output as _weir_v1_WorkResponse__Output } from './weir/v1/WorkResponse.ts';

type SubtypeConstructor<Constructor extends new (...args: any) => any, Subtype> = {
  new(...args: ConstructorParameters<Constructor>): Subtype;
};

export interface ProtoGrpcType {
  weir: {
    v1: {
      ConfigEntry: MessageTypeDefinition<_weir_v1_ConfigEntry, _weir_v1_ConfigEntry__Output>
      DamagedRange: MessageTypeDefinition<_weir_v1_DamagedRange, _weir_v1_DamagedRange__Output>
      FailedSettlement: MessageTypeDefinition<_weir_v1_FailedSettlement, _weir_v1_FailedSettlement__Output>
      Header: MessageTypeDefinition<_weir_v1_Header, _weir_v1_Header__Output>
      Isolation: EnumTypeDefinition
      Job: MessageTypeDefinition<_weir_v1_Job, _weir_v1_Job__Output>
      JobOutcome: EnumTypeDefinition
      Leader: MessageTypeDefinition<_weir_v1_Leader, _weir_v1_Leader__Output>
      Queues: SubtypeConstructor<typeof grpc.Client, _weir_v1_QueuesClient> & { service: _weir_v1_QueuesDefinition }
      Record: MessageTypeDefinition<_weir_v1_Record, _weir_v1_Record__Output>
      Settlement: MessageTypeDefinition<_weir_v1_Settlement, _weir_v1_Settlement__Output>
      Status: MessageTypeDefinition<_weir_v1_Status, _weir_v1_Status__Output>
      Transaction: MessageTypeDefinition<_weir_v1_Transaction, _weir_v1_Transaction__Output>
      WorkOpen: MessageTypeDefinition<_weir_v1_WorkOpen, _weir_v1_WorkOpen__Output>
      WorkRequest: MessageTypeDefinition<_weir_v1_WorkRequest, _weir_v1_WorkRequest__Output>
      WorkResponse: MessageTypeDefinition<_weir_v1_WorkResponse, _weir_v1_WorkResponse__Output>
    }
  }
}

