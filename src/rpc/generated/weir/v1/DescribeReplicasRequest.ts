// Original file: proto/data.proto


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
