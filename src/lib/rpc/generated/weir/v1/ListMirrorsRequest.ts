// Original file: src/proto/weir/v1/mirrors.proto


export interface ListMirrorsRequest {
}

export interface ListMirrorsRequest__Output {
}
