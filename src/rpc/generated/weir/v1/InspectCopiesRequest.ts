// Original file: proto/replica.proto


export interface InspectCopiesRequest {
  'mirror'?: (string);
}

export interface InspectCopiesRequest__Output {
  'mirror': (string);
}
