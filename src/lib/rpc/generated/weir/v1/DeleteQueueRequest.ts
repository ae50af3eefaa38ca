// Original file: src/proto/weir/v1/queues.proto


export interface DeleteQueueRequest {
  'group'?: (string);
}

export interface DeleteQueueRequest__Output {
  'group': (string);
}
