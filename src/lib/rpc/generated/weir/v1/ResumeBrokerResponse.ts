// Original file: src/proto/weir/v1/admin.proto


export interface ResumeBrokerResponse {
}

export interface ResumeBrokerResponse__Output {
}
