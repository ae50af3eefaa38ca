// Original file: proto/mirrors.proto


export interface DeleteMirrorResponse {
}

export interface DeleteMirrorResponse__Output {
}
