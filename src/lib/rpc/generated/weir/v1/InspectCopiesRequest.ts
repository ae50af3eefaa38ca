// Original file: src/proto/weir/v1/internal/replica.proto


export interface InspectCopiesRequest {
  'mirror'?: (string);
}

export interface InspectCopiesRequest__Output {
  'mirror': (string);
}
