import type * as grpc from '@grpc/grpc-js';
import type { EnumTypeDefinition, MessageTypeDefinition } from '@grpc/proto-loader';

import type { AbortHangingTransactionRequest as _weir_v1_AbortHangingTransactionRequest, AbortHangingTransactionRequest__Output as _weir_v1_AbortHangingTransactionRequest__Output } from './weir/v1/AbortHangingTransactionRequest.ts';
import type { AbortHangingTransactionResponse as _weir_v1_AbortHangingTransactionResponse, AbortHangingTransactionResponse__Output as _weir_v1_AbortHangingTransactionResponse__Output } from './weir/v1/AbortHangingTransactionResponse.ts';
import type { AbortTransactionRequest as _weir_v1_AbortTransactionRequest, AbortTransactionRequest__Output as _weir_v1_AbortTransactionRequest__Output } from './weir/v1/AbortTransactionRequest.ts';
import type { AbortTransactionResponse as _weir_v1_AbortTransactionResponse, AbortTransactionResponse__Output as _weir_v1_AbortTransactionResponse__Output } from './weir/v1/AbortTransactionResponse.ts';
import type { CleanupHold as _weir_v1_CleanupHold, CleanupHold__Output as _weir_v1_CleanupHold__Output } from './weir/v1/CleanupHold.ts';
import type { ConfigEntry as _weir_v1_ConfigEntry, ConfigEntry__Output as _weir_v1_ConfigEntry__Output } from './weir/v1/ConfigEntry.ts';
import type { DamagedRange as _weir_v1_DamagedRange, DamagedRange__Output as _weir_v1_DamagedRange__Output } from './weir/v1/DamagedRange.ts';
import type { DescribeTransactionsRequest as _weir_v1_DescribeTransactionsRequest, DescribeTransactionsRequest__Output as _weir_v1_DescribeTransactionsRequest__Output } from './weir/v1/DescribeTransactionsRequest.ts';
import type { DescribeTransactionsResponse as _weir_v1_DescribeTransactionsResponse, DescribeTransactionsResponse__Output as _weir_v1_DescribeTransactionsResponse__Output } from './weir/v1/DescribeTransactionsResponse.ts';
import type { EndTransactionRequest as _weir_v1_EndTransactionRequest, EndTransactionRequest__Output as _weir_v1_EndTransactionRequest__Output } from './weir/v1/EndTransactionRequest.ts';
import type { EndTransactionResponse as _weir_v1_EndTransactionResponse, EndTransactionResponse__Output as _weir_v1_EndTransactionResponse__Output } from './weir/v1/EndTransactionResponse.ts';
import type { Header as _weir_v1_Header, Header__Output as _weir_v1_Header__Output } from './weir/v1/Header.ts';
import type { InitProducerIdRequest as _weir_v1_InitProducerIdRequest, InitProducerIdRequest__Output as _weir_v1_InitProducerIdRequest__Output } from './weir/v1/InitProducerIdRequest.ts';
import type { InitProducerIdResponse as _weir_v1_InitProducerIdResponse, InitProducerIdResponse__Output as _weir_v1_InitProducerIdResponse__Output } from './weir/v1/InitProducerIdResponse.ts';
import type { Leader as _weir_v1_Leader, Leader__Output as _weir_v1_Leader__Output } from './weir/v1/Leader.ts';
import type { ListTransactionsRequest as _weir_v1_ListTransactionsRequest, ListTransactionsRequest__Output as _weir_v1_ListTransactionsRequest__Output } from './weir/v1/ListTransactionsRequest.ts';
import type { ListTransactionsResponse as _weir_v1_ListTransactionsResponse, ListTransactionsResponse__Output as _weir_v1_ListTransactionsResponse__Output } from './weir/v1/ListTransactionsResponse.ts';
import type { Record as _weir_v1_Record, Record__Output as _weir_v1_Record__Output } from './weir/v1/Record.ts';
import type { Status as _weir_v1_Status, Status__Output as _weir_v1_Status__Output } from './weir/v1/Status.ts';
import type { Transaction as _weir_v1_Transaction, Transaction__Output as _weir_v1_Transaction__Output } from './weir/v1/Transaction.ts';
import type { TransactionDescription as _weir_v1_TransactionDescription, TransactionDescription__Output as _weir_v1_TransactionDescription__Output } from './weir/v1/TransactionDescription.ts';
import type { TransactionListing as _weir_v1_TransactionListing, TransactionListing__Output as _weir_v1_TransactionListing__Output } from './weir/v1/TransactionListing.ts';
import type { TransactionPartition as _weir_v1_TransactionPartition, TransactionPartition__Output as _weir_v1_TransactionPartition__Output } from './weir/v1/TransactionPartition.ts';
import type { TransactionsClient as _weir_v1_TransactionsClient, TransactionsDefinition as _weir_v1_TransactionsDefinition } from './weir/v1/Transactions.ts';

type SubtypeConstructor<Constructor extends new (...args: any) => any, Subtype> = {
  new(...args: ConstructorParameters<Constructor>): Subtype;
};

export interface ProtoGrpcType {
  weir: {
    v1: {
      AbortHangingTransactionRequest: MessageTypeDefinition<_weir_v1_AbortHangingTransactionRequest, _weir_v1_AbortHangingTransactionRequest__Output>
      AbortHangingTransactionResponse: MessageTypeDefinition<_weir_v1_AbortHangingTransactionResponse, _weir_v1_AbortHangingTransactionResponse__Output>
      AbortTransactionRequest: MessageTypeDefinition<_weir_v1_AbortTransactionRequest, _weir_v1_AbortTransactionRequest__Output>
      AbortTransactionResponse: MessageTypeDefinition<_weir_v1_AbortTransactionResponse, _weir_v1_AbortTransactionResponse__Output>
      CleanupHold: MessageTypeDefinition<_weir_v1_CleanupHold, _weir_v1_CleanupHold__Output>
      ConfigEntry: MessageTypeDefinition<_weir_v1_ConfigEntry, _weir_v1_ConfigEntry__Output>
      DamagedRange: MessageTypeDefinition<_weir_v1_DamagedRange, _weir_v1_DamagedRange__Output>
      DescribeTransactionsRequest: MessageTypeDefinition<_weir_v1_DescribeTransactionsRequest, _weir_v1_DescribeTransactionsRequest__Output>
      DescribeTransactionsResponse: MessageTypeDefinition<_weir_v1_DescribeTransactionsResponse, _weir_v1_DescribeTransactionsResponse__Output>
      EndTransactionRequest: MessageTypeDefinition<_weir_v1_EndTransactionRequest, _weir_v1_EndTransactionRequest__Output>
      EndTransactionResponse: MessageTypeDefinition<_weir_v1_EndTransactionResponse, _weir_v1_EndTransactionResponse__Output>
      Header: MessageTypeDefinition<_weir_v1_Header, _weir_v1_Header__Output>
      InitProducerIdRequest: MessageTypeDefinition<_weir_v1_InitProducerIdRequest, _weir_v1_InitProducerIdRequest__Output>
      InitProducerIdResponse: MessageTypeDefinition<_weir_v1_InitProducerIdResponse, _weir_v1_InitProducerIdResponse__Output>
      Isolation: EnumTypeDefinition
      Leader: MessageTypeDefinition<_weir_v1_Leader, _weir_v1_Leader__Output>
      ListTransactionsRequest: MessageTypeDefinition<_weir_v1_ListTransactionsRequest, _weir_v1_ListTransactionsRequest__Output>
      ListTransactionsResponse: MessageTypeDefinition<_weir_v1_ListTransactionsResponse, _weir_v1_ListTransactionsResponse__Output>
      Record: MessageTypeDefinition<_weir_v1_Record, _weir_v1_Record__Output>
      Status: MessageTypeDefinition<_weir_v1_Status, _weir_v1_Status__Output>
      Transaction: MessageTypeDefinition<_weir_v1_Transaction, _weir_v1_Transaction__Output>
      TransactionDescription: MessageTypeDefinition<_weir_v1_TransactionDescription, _weir_v1_TransactionDescription__Output>
      TransactionListing: MessageTypeDefinition<_weir_v1_TransactionListing, _weir_v1_TransactionListing__Output>
      TransactionPartition: MessageTypeDefinition<_weir_v1_TransactionPartition, _weir_v1_TransactionPartition__Output>
      Transactions: SubtypeConstructor<typeof grpc.Client, _weir_v1_TransactionsClient> & { service: _weir_v1_TransactionsDefinition }
    }
  }
}

