// Original file: proto/backups.proto


export interface DescribeRestoreRequest {
}

export interface DescribeRestoreRequest__Output {
}
