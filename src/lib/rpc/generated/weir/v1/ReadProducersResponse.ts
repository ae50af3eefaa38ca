// Original file: src/proto/weir/v1/internal/replica.proto


export interface ReadProducersResponse {
  'isLost'?: (boolean);
  'snapshot'?: (Buffer | Uint8Array | string);
  '_snapshot'?: "snapshot";
}

export interface ReadProducersResponse__Output {
  'isLost': (boolean);
  'snapshot'?: (Buffer);
  '_snapshot'?: "snapshot";
}
