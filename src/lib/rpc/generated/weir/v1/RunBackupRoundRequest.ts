// Original file: src/proto/weir/v1/internal/replica.proto


export interface RunBackupRoundRequest {
  'archiveId'?: (string);
}

export interface RunBackupRoundRequest__Output {
  'archiveId': (string);
}
