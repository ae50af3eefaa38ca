// Original file: src/proto/weir/v1/internal/replica.proto


export interface ReadCopyResponse {
  'found'?: (boolean);
  'batches'?: (Buffer | Uint8Array | string);
  'compactionChecked'?: (boolean);
}

export interface ReadCopyResponse__Output {
  'found': (boolean);
  'batches': (Buffer);
  'compactionChecked': (boolean);
}
