// Original file: src/proto/weir/v1/admin.proto


export interface DescribeQuotasRequest {
}

export interface DescribeQuotasRequest__Output {
}
