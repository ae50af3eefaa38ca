// Original file: src/proto/weir/v1/transactions.proto


export interface TransactionPartition {
  'topic'?: (string);
  'partition'?: (number);
}

export interface TransactionPartition__Output {
  'topic': (string);
  'partition': (number);
}
