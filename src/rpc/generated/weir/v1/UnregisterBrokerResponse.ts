// Original file: proto/admin.proto


export interface UnregisterBrokerResponse {
}

export interface UnregisterBrokerResponse__Output {
}
