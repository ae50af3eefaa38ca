// Original file: src/proto/weir/v1/internal/link.proto


export interface ConfirmJobMarksResponse {
}

export interface ConfirmJobMarksResponse__Output {
}
