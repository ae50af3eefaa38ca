// Original file: src/proto/weir/v1/internal/replica.proto


export interface ListDelayingQueuesRequest {
  'offsetsPartitions'?: (number)[];
  'topicIds'?: (string)[];
}

export interface ListDelayingQueuesRequest__Output {
  'offsetsPartitions': (number)[];
  'topicIds': (string)[];
}
