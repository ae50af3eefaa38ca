// Original file: proto/mirrors.proto


export interface UpdateMirrorResponse {
}

export interface UpdateMirrorResponse__Output {
}
