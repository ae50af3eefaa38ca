// Original file: src/proto/weir/v1/internal/replica.proto


export interface LinkedPartitions {
  'partitions'?: (string)[];
}

export interface LinkedPartitions__Output {
  'partitions': (string)[];
}
