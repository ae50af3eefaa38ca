// Original file: src/proto/weir/v1/internal/link.proto


export interface MarkJobTopicResponse {
}

export interface MarkJobTopicResponse__Output {
}
