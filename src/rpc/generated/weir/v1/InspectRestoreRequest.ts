// Original file: proto/replica.proto


export interface InspectRestoreRequest {
}

export interface InspectRestoreRequest__Output {
}
