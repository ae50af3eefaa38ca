// Original file: proto/queues.proto


export interface ListQueuesRequest {
}

export interface ListQueuesRequest__Output {
}
