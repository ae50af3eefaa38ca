// Original file: src/proto/weir/v1/internal/link.proto


export interface CommitBackupResponse {
}

export interface CommitBackupResponse__Output {
}
