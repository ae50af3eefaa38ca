// Original file: src/proto/weir/v1/internal/replica.proto


export interface CutBackupResponse {
  'heldPartitions'?: (number)[];
  'heldEpochs'?: (number)[];
}

export interface CutBackupResponse__Output {
  'heldPartitions': (number)[];
  'heldEpochs': (number)[];
}
