// Original file: src/proto/weir/v1/queues.proto


export interface DescribeQueueRequest {
  'group'?: (string);
}

export interface DescribeQueueRequest__Output {
  'group': (string);
}
