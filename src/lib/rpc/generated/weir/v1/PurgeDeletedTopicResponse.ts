// Original file: src/proto/weir/v1/admin.proto


export interface PurgeDeletedTopicResponse {
}

export interface PurgeDeletedTopicResponse__Output {
}
