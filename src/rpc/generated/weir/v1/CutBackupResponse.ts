// Original file: proto/replica.proto


export interface CutBackupResponse {
  'heldPartitions'?: (number)[];
  'heldEpochs'?: (number)[];
}

export interface CutBackupResponse__Output {
  'heldPartitions': (number)[];
  'heldEpochs': (number)[];
}
