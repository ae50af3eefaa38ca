// Original file: proto/weir/v1/queues.proto


export interface DeleteQueueResponse {
}

export interface DeleteQueueResponse__Output {
}
