// Original file: src/proto/weir/v1/transactions.proto


export interface AbortTransactionResponse {
}

export interface AbortTransactionResponse__Output {
}
