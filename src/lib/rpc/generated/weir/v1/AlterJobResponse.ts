// Original file: src/proto/weir/v1/queues.proto


export interface AlterJobResponse {
  'previousState'?: (string);
}

export interface AlterJobResponse__Output {
  'previousState': (string);
}
