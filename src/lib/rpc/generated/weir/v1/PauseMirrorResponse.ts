// Original file: src/proto/weir/v1/mirrors.proto


export interface PauseMirrorResponse {
}

export interface PauseMirrorResponse__Output {
}
