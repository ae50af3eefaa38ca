// Original file: src/proto/weir/v1/internal/replica.proto


export interface RequestPermitsResponse {
  'granted'?: (number);
  'waitMs'?: (number);
}

export interface RequestPermitsResponse__Output {
  'granted': (number);
  'waitMs': (number);
}
