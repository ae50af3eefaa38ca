// Original file: proto/admin.proto


export interface ListDeletedTopicsRequest {
}

export interface ListDeletedTopicsRequest__Output {
}
