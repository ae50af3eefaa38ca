// Original file: src/proto/weir/v1/mirrors.proto


export interface DeleteMirrorResponse {
}

export interface DeleteMirrorResponse__Output {
}
