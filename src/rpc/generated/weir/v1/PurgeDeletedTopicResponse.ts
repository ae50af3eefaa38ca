// Original file: proto/admin.proto


export interface PurgeDeletedTopicResponse {
}

export interface PurgeDeletedTopicResponse__Output {
}
