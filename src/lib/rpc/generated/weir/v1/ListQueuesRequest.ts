// Original file: src/proto/weir/v1/queues.proto


export interface ListQueuesRequest {
}

export interface ListQueuesRequest__Output {
}
