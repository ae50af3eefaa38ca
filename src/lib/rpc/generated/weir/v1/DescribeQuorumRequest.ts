// Original file: src/proto/weir/v1/admin.proto


export interface DescribeQuorumRequest {
}

export interface DescribeQuorumRequest__Output {
}
