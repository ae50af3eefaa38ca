// Original file: src/proto/weir/v1/internal/replica.proto


export interface InspectRestoreRequest {
}

export interface InspectRestoreRequest__Output {
}
