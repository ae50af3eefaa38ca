// Original file: src/proto/weir/v1/transactions.proto


export interface AbortTransactionRequest {
  'transactionalId'?: (string);
}

export interface AbortTransactionRequest__Output {
  'transactionalId': (string);
}
