// Original file: src/proto/weir/v1/backups.proto


export interface DescribeRestoreRequest {
}

export interface DescribeRestoreRequest__Output {
}
