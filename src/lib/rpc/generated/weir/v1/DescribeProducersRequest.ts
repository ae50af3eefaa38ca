// Original file: src/proto/weir/v1/data.proto


export interface DescribeProducersRequest {
  'topic'?: (string);
  'partition'?: (number);
}

export interface DescribeProducersRequest__Output {
  'topic': (string);
  'partition': (number);
}
