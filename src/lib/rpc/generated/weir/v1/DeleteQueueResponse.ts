// Original file: src/proto/weir/v1/queues.proto


export interface DeleteQueueResponse {
}

export interface DeleteQueueResponse__Output {
}
