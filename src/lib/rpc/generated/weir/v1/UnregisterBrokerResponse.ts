// Original file: src/proto/weir/v1/admin.proto


export interface UnregisterBrokerResponse {
}

export interface UnregisterBrokerResponse__Output {
}
