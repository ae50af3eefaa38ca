// Original file: src/proto/weir/v1/transactions.proto


export interface DescribeTransactionsRequest {
  'transactionalIds'?: (string)[];
}

export interface DescribeTransactionsRequest__Output {
  'transactionalIds': (string)[];
}
