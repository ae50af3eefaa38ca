// Original file: src/proto/weir/v1/internal/replica.proto


export interface CutBackupResponse {
  'heldPartitions'?: (number)[];
  'heldEpochs'?: (number)[];
  'hasStuckCommit'?: (boolean);
}

export interface CutBackupResponse__Output {
  'heldPartitions': (number)[];
  'heldEpochs': (number)[];
  'hasStuckCommit': (boolean);
}
