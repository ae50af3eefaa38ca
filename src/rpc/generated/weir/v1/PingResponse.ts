// Original file: src/proto/weir/v1/internal/replica.proto


export interface PingResponse {
  'withoutController'?: (boolean);
  '_withoutController'?: "withoutController";
}

export interface PingResponse__Output {
  'withoutController'?: (boolean);
  '_withoutController'?: "withoutController";
}
