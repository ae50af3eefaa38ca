// Original file: proto/queues.proto


export interface DeleteQueueResponse {
}

export interface DeleteQueueResponse__Output {
}
