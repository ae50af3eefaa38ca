// Original file: proto/backups.proto


export interface DescribeBackupRequest {
}

export interface DescribeBackupRequest__Output {
}
