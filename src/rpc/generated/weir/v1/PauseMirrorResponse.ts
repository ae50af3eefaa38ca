// Original file: proto/mirrors.proto


export interface PauseMirrorResponse {
}

export interface PauseMirrorResponse__Output {
}
