// Original file: src/proto/weir/v1/data.proto


export interface DescribeLogDirRequest {
}

export interface DescribeLogDirRequest__Output {
}
