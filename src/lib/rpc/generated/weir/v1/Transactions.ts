// Original file: src/proto/weir/v1/transactions.proto

import type * as grpc from '@grpc/grpc-js'
import type { MethodDefinition } from '@grpc/proto-loader'
import type { AbortHangingTransactionRequest as _weir_v1_AbortHangingTransactionRequest, AbortHangingTransactionRequest__Output as _weir_v1_AbortHangingTransactionRequest__Output } from '../../weir/v1/AbortHangingTransactionRequest.ts';
import type { AbortHangingTransactionResponse as _weir_v1_AbortHangingTransactionResponse, AbortHangingTransactionResponse__Output as _weir_v1_AbortHangingTransactionResponse__Output } from '../../weir/v1/AbortHangingTransactionResponse.ts';
import type { AbortTransactionRequest as _weir_v1_AbortTransactionRequest, AbortTransactionRequest__Output as _weir_v1_AbortTransactionRequest__Output } from '../../weir/v1/AbortTransactionRequest.ts';
import type { AbortTransactionResponse as _weir_v1_AbortTransactionResponse, AbortTransactionResponse__Output as _weir_v1_AbortTransactionResponse__Output } from '../../weir/v1/AbortTransactionResponse.ts';
import type { DescribeTransactionsRequest as _weir_v1_DescribeTransactionsRequest, DescribeTransactionsRequest__Output as _weir_v1_DescribeTransactionsRequest__Output } from '../../weir/v1/DescribeTransactionsRequest.ts';
import type { DescribeTransactionsResponse as _weir_v1_DescribeTransactionsResponse, DescribeTransactionsResponse__Output as _weir_v1_DescribeTransactionsResponse__Output } from '../../weir/v1/DescribeTransactionsResponse.ts';
import type { EndTransactionRequest as _weir_v1_EndTransactionRequest, EndTransactionRequest__Output as _weir_v1_EndTransactionRequest__Output } from '../../weir/v1/EndTransactionRequest.ts';
import type { EndTransactionResponse as _weir_v1_EndTransactionResponse, EndTransactionResponse__Output as _weir_v1_EndTransactionResponse__Output } from '../../weir/v1/EndTransactionResponse.ts';
import type { InitProducerIdRequest as _weir_v1_InitProducerIdRequest, InitProducerIdRequest__Output as _weir_v1_InitProducerIdRequest__Output } from '../../weir/v1/InitProducerIdRequest.ts';
import type { InitProducerIdResponse as _weir_v1_InitProducerIdResponse, InitProducerIdResponse__Output as _weir_v1_InitProducerIdResponse__Output } from '../../weir/v1/InitProducerIdResponse.ts';
import type { ListTransactionsRequest as _weir_v1_ListTransactionsRequest, ListTransactionsRequest__Output as _weir_v1_ListTransactionsRequest__Output } from '../../weir/v1/ListTransactionsRequest.ts';
import type { ListTransactionsResponse as _weir_v1_ListTransactionsResponse, ListTransactionsResponse__Output as _weir_v1_ListTransactionsResponse__Output } from '../../weir/v1/ListTransactionsResponse.ts';

export interface TransactionsClient extends grpc.Client {
  AbortHangingTransaction(argument: _weir_v1_AbortHangingTransactionRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AbortHangingTransactionResponse__Output>): grpc.ClientUnaryCall;
  AbortHangingTransaction(argument: _weir_v1_AbortHangingTransactionRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_AbortHangingTransactionResponse__Output>): grpc.ClientUnaryCall;
  AbortHangingTransaction(argument: _weir_v1_AbortHangingTransactionRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AbortHangingTransactionResponse__Output>): grpc.ClientUnaryCall;
  AbortHangingTransaction(argument: _weir_v1_AbortHangingTransactionRequest, callback: grpc.requestCallback<_weir_v1_AbortHangingTransactionResponse__Output>): grpc.ClientUnaryCall;
  abortHangingTransaction(argument: _weir_v1_AbortHangingTransactionRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AbortHangingTransactionResponse__Output>): grpc.ClientUnaryCall;
  abortHangingTransaction(argument: _weir_v1_AbortHangingTransactionRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_AbortHangingTransactionResponse__Output>): grpc.ClientUnaryCall;
  abortHangingTransaction(argument: _weir_v1_AbortHangingTransactionRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AbortHangingTransactionResponse__Output>): grpc.ClientUnaryCall;
  abortHangingTransaction(argument: _weir_v1_AbortHangingTransactionRequest, callback: grpc.requestCallback<_weir_v1_AbortHangingTransactionResponse__Output>): grpc.ClientUnaryCall;
  
  AbortTransaction(argument: _weir_v1_AbortTransactionRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AbortTransactionResponse__Output>): grpc.ClientUnaryCall;
  AbortTransaction(argument: _weir_v1_AbortTransactionRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_AbortTransactionResponse__Output>): grpc.ClientUnaryCall;
  AbortTransaction(argument: _weir_v1_AbortTransactionRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AbortTransactionResponse__Output>): grpc.ClientUnaryCall;
  AbortTransaction(argument: _weir_v1_AbortTransactionRequest, callback: grpc.requestCallback<_weir_v1_AbortTransactionResponse__Output>): grpc.ClientUnaryCall;
  abortTransaction(argument: _weir_v1_AbortTransactionRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AbortTransactionResponse__Output>): grpc.ClientUnaryCall;
  abortTransaction(argument: _weir_v1_AbortTransactionRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_AbortTransactionResponse__Output>): grpc.ClientUnaryCall;
  abortTransaction(argument: _weir_v1_AbortTransactionRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AbortTransactionResponse__Output>): grpc.ClientUnaryCall;
  abortTransaction(argument: _weir_v1_AbortTransactionRequest, callback: grpc.requestCallback<_weir_v1_AbortTransactionResponse__Output>): grpc.ClientUnaryCall;
  
  DescribeTransactions(argument: _weir_v1_DescribeTransactionsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DescribeTransactionsResponse__Output>): grpc.ClientUnaryCall;
  DescribeTransactions(argument: _weir_v1_DescribeTransactionsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_DescribeTransactionsResponse__Output>): grpc.ClientUnaryCall;
  DescribeTransactions(argument: _weir_v1_DescribeTransactionsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DescribeTransactionsResponse__Output>): grpc.ClientUnaryCall;
  DescribeTransactions(argument: _weir_v1_DescribeTransactionsRequest, callback: grpc.requestCallback<_weir_v1_DescribeTransactionsResponse__Output>): grpc.ClientUnaryCall;
  describeTransactions(argument: _weir_v1_DescribeTransactionsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DescribeTransactionsResponse__Output>): grpc.ClientUnaryCall;
  describeTransactions(argument: _weir_v1_DescribeTransactionsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_DescribeTransactionsResponse__Output>): grpc.ClientUnaryCall;
  describeTransactions(argument: _weir_v1_DescribeTransactionsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DescribeTransactionsResponse__Output>): grpc.ClientUnaryCall;
  describeTransactions(argument: _weir_v1_DescribeTransactionsRequest, callback: grpc.requestCallback<_weir_v1_DescribeTransactionsResponse__Output>): grpc.ClientUnaryCall;
  
  EndTransaction(argument: _weir_v1_EndTransactionRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_EndTransactionResponse__Output>): grpc.ClientUnaryCall;
  EndTransaction(argument: _weir_v1_EndTransactionRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_EndTransactionResponse__Output>): grpc.ClientUnaryCall;
  EndTransaction(argument: _weir_v1_EndTransactionRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_EndTransactionResponse__Output>): grpc.ClientUnaryCall;
  EndTransaction(argument: _weir_v1_EndTransactionRequest, callback: grpc.requestCallback<_weir_v1_EndTransactionResponse__Output>): grpc.ClientUnaryCall;
  endTransaction(argument: _weir_v1_EndTransactionRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_EndTransactionResponse__Output>): grpc.ClientUnaryCall;
  endTransaction(argument: _weir_v1_EndTransactionRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_EndTransactionResponse__Output>): grpc.ClientUnaryCall;
  endTransaction(argument: _weir_v1_EndTransactionRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_EndTransactionResponse__Output>): grpc.ClientUnaryCall;
  endTransaction(argument: _weir_v1_EndTransactionRequest, callback: grpc.requestCallback<_weir_v1_EndTransactionResponse__Output>): grpc.ClientUnaryCall;
  
  InitProducerId(argument: _weir_v1_InitProducerIdRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_InitProducerIdResponse__Output>): grpc.ClientUnaryCall;
  InitProducerId(argument: _weir_v1_InitProducerIdRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_InitProducerIdResponse__Output>): grpc.ClientUnaryCall;
  InitProducerId(argument: _weir_v1_InitProducerIdRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_InitProducerIdResponse__Output>): grpc.ClientUnaryCall;
  InitProducerId(argument: _weir_v1_InitProducerIdRequest, callback: grpc.requestCallback<_weir_v1_InitProducerIdResponse__Output>): grpc.ClientUnaryCall;
  initProducerId(argument: _weir_v1_InitProducerIdRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_InitProducerIdResponse__Output>): grpc.ClientUnaryCall;
  initProducerId(argument: _weir_v1_InitProducerIdRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_InitProducerIdResponse__Output>): grpc.ClientUnaryCall;
  initProducerId(argument: _weir_v1_InitProducerIdRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_InitProducerIdResponse__Output>): grpc.ClientUnaryCall;
  initProducerId(argument: _weir_v1_InitProducerIdRequest, callback: grpc.requestCallback<_weir_v1_InitProducerIdResponse__Output>): grpc.ClientUnaryCall;
  
  ListTransactions(argument: _weir_v1_ListTransactionsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListTransactionsResponse__Output>): grpc.ClientUnaryCall;
  ListTransactions(argument: _weir_v1_ListTransactionsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ListTransactionsResponse__Output>): grpc.ClientUnaryCall;
  ListTransactions(argument: _weir_v1_ListTransactionsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListTransactionsResponse__Output>): grpc.ClientUnaryCall;
  ListTransactions(argument: _weir_v1_ListTransactionsRequest, callback: grpc.requestCallback<_weir_v1_ListTransactionsResponse__Output>): grpc.ClientUnaryCall;
  listTransactions(argument: _weir_v1_ListTransactionsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListTransactionsResponse__Output>): grpc.ClientUnaryCall;
  listTransactions(argument: _weir_v1_ListTransactionsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ListTransactionsResponse__Output>): grpc.ClientUnaryCall;
  listTransactions(argument: _weir_v1_ListTransactionsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListTransactionsResponse__Output>): grpc.ClientUnaryCall;
  listTransactions(argument: _weir_v1_ListTransactionsRequest, callback: grpc.requestCallback<_weir_v1_ListTransactionsResponse__Output>): grpc.ClientUnaryCall;
  
}

export interface TransactionsHandlers extends grpc.UntypedServiceImplementation {
  AbortHangingTransaction: grpc.handleUnaryCall<_weir_v1_AbortHangingTransactionRequest__Output, _weir_v1_AbortHangingTransactionResponse>;
  
  AbortTransaction: grpc.handleUnaryCall<_weir_v1_AbortTransactionRequest__Output, _weir_v1_AbortTransactionResponse>;
  
  DescribeTransactions: grpc.handleUnaryCall<_weir_v1_DescribeTransactionsRequest__Output, _weir_v1_DescribeTransactionsResponse>;
  
  EndTransaction: grpc.handleUnaryCall<_weir_v1_EndTransactionRequest__Output, _weir_v1_EndTransactionResponse>;
  
  InitProducerId: grpc.handleUnaryCall<_weir_v1_InitProducerIdRequest__Output, _weir_v1_InitProducerIdResponse>;
  
  ListTransactions: grpc.handleUnaryCall<_weir_v1_ListTransactionsRequest__Output, _weir_v1_ListTransactionsResponse>;
  
}

export interface TransactionsDefinition extends grpc.ServiceDefinition {
  AbortHangingTransaction: MethodDefinition<_weir_v1_AbortHangingTransactionRequest, _weir_v1_AbortHangingTransactionResponse, _weir_v1_AbortHangingTransactionRequest__Output, _weir_v1_AbortHangingTransactionResponse__Output>
  AbortTransaction: MethodDefinition<_weir_v1_AbortTransactionRequest, _weir_v1_AbortTransactionResponse, _weir_v1_AbortTransactionRequest__Output, _weir_v1_AbortTransactionResponse__Output>
  DescribeTransactions: MethodDefinition<_weir_v1_DescribeTransactionsRequest, _weir_v1_DescribeTransactionsResponse, _weir_v1_DescribeTransactionsRequest__Output, _weir_v1_DescribeTransactionsResponse__Output>
  EndTransaction: MethodDefinition<_weir_v1_EndTransactionRequest, _weir_v1_EndTransactionResponse, _weir_v1_EndTransactionRequest__Output, _weir_v1_EndTransactionResponse__Output>
  InitProducerId: MethodDefinition<_weir_v1_InitProducerIdRequest, _weir_v1_InitProducerIdResponse, _weir_v1_InitProducerIdRequest__Output, _weir_v1_InitProducerIdResponse__Output>
  ListTransactions: MethodDefinition<_weir_v1_ListTransactionsRequest, _weir_v1_ListTransactionsResponse, _weir_v1_ListTransactionsRequest__Output, _weir_v1_ListTransactionsResponse__Output>
}
