// Original file: proto/link.proto


export interface CommitBackupResponse {
}

export interface CommitBackupResponse__Output {
}
