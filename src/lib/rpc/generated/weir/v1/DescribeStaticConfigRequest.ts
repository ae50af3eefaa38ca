// Original file: src/proto/weir/v1/data.proto


export interface DescribeStaticConfigRequest {
}

export interface DescribeStaticConfigRequest__Output {
}
