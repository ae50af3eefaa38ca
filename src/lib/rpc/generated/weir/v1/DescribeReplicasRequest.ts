// Original file: src/proto/weir/v1/data.proto


export interface DescribeReplicasRequest {
  'topic'?: (string);
  'partitions'?: (number)[];
  'includeStorage'?: (boolean);
}

export interface DescribeReplicasRequest__Output {
  'topic': (string);
  'partitions': (number)[];
  'includeStorage': (boolean);
}
