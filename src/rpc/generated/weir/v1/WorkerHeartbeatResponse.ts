// Original file: proto/replica.proto


export interface WorkerHeartbeatResponse {
  'memberEpoch'?: (number);
  'heartbeatIntervalMs'?: (number);
}

export interface WorkerHeartbeatResponse__Output {
  'memberEpoch': (number);
  'heartbeatIntervalMs': (number);
}
