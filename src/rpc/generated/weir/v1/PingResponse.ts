// Original file: proto/replica.proto


export interface PingResponse {
}

export interface PingResponse__Output {
}
