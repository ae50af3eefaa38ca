// Original file: src/proto/weir/v1/queues.proto


export interface DescribeQueueRequest {
  'group'?: (string);
  'kindOnly'?: (boolean);
  '_kindOnly'?: "kindOnly";
}

export interface DescribeQueueRequest__Output {
  'group': (string);
  'kindOnly'?: (boolean);
  '_kindOnly'?: "kindOnly";
}
