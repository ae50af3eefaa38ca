// Original file: src/proto/weir/v1/admin.proto


export interface ListDeletedTopicsRequest {
}

export interface ListDeletedTopicsRequest__Output {
}
