// Original file: src/proto/weir/v1/mirrors.proto


export interface UpdateMirrorResponse {
}

export interface UpdateMirrorResponse__Output {
}
