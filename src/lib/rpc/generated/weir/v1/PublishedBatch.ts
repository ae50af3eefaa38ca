// Original file: src/proto/weir/v1/internal/replica.proto


export interface PublishedBatch {
  'partition'?: (number);
  'batch'?: (Buffer | Uint8Array | string);
}

export interface PublishedBatch__Output {
  'partition': (number);
  'batch': (Buffer);
}
