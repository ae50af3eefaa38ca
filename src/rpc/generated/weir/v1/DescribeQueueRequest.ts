// Original file: proto/queues.proto


export interface DescribeQueueRequest {
  'group'?: (string);
}

export interface DescribeQueueRequest__Output {
  'group': (string);
}
