// Original file: proto/link.proto


export interface AlterRestoreResponse {
}

export interface AlterRestoreResponse__Output {
}
