// Original file: proto/node.proto


export interface DescribeNodeRequest {
}

export interface DescribeNodeRequest__Output {
}
