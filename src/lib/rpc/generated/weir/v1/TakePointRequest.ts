// Original file: src/proto/weir/v1/internal/replica.proto


export interface TakePointRequest {
}

export interface TakePointRequest__Output {
}
