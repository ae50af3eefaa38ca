// Original file: src/proto/weir/v1/admin.proto


export interface DescribeTopicsRequest {
  'names'?: (string)[];
}

export interface DescribeTopicsRequest__Output {
  'names': (string)[];
}
