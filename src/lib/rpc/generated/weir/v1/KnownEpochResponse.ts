// Original file: src/proto/weir/v1/internal/replica.proto


export interface KnownEpochResponse {
  'leaderEpoch'?: (number);
}

export interface KnownEpochResponse__Output {
  'leaderEpoch': (number);
}
