// Original file: src/proto/weir/v1/internal/link.proto


export interface DiscardDeletedTopicsResponse {
}

export interface DiscardDeletedTopicsResponse__Output {
}
