// Original file: proto/link.proto


export interface DiscardDeletedTopicsResponse {
}

export interface DiscardDeletedTopicsResponse__Output {
}
