// Original file: proto/mirrors.proto


export interface ListMirrorsRequest {
}

export interface ListMirrorsRequest__Output {
}
