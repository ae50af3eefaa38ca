// Original file: proto/queues.proto


export interface DeleteQueueRequest {
  'group'?: (string);
}

export interface DeleteQueueRequest__Output {
  'group': (string);
}
