// Original file: src/proto/weir/v1/transactions.proto


export interface ListTransactionsRequest {
}

export interface ListTransactionsRequest__Output {
}
