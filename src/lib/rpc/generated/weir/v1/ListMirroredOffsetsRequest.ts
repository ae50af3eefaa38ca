// Original file: src/proto/weir/v1/internal/replica.proto


export interface ListMirroredOffsetsRequest {
  'mirror'?: (string);
  'offsetsPartitions'?: (number)[];
}

export interface ListMirroredOffsetsRequest__Output {
  'mirror': (string);
  'offsetsPartitions': (number)[];
}
