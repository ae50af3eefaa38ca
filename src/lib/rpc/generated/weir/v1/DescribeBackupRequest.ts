// Original file: src/proto/weir/v1/backups.proto


export interface DescribeBackupRequest {
}

export interface DescribeBackupRequest__Output {
}
