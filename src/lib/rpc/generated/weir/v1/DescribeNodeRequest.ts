// Original file: src/proto/weir/v1/node.proto


export interface DescribeNodeRequest {
}

export interface DescribeNodeRequest__Output {
}
