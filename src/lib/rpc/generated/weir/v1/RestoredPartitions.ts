// Original file: src/proto/weir/v1/internal/replica.proto


export interface RestoredPartitions {
  'topicId'?: (string);
  'partitions'?: (number)[];
}

export interface RestoredPartitions__Output {
  'topicId': (string);
  'partitions': (number)[];
}
