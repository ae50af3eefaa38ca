// Original file: src/proto/weir/v1/internal/link.proto


export interface AlterRestoreResponse {
}

export interface AlterRestoreResponse__Output {
}
