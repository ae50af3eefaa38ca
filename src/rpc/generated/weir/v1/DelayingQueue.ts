// Original file: src/proto/weir/v1/internal/replica.proto


export interface DelayingQueue {
  'group'?: (string);
  'topicId'?: (string);
  'partitions'?: (number)[];
}

export interface DelayingQueue__Output {
  'group': (string);
  'topicId': (string);
  'partitions': (number)[];
}
