// Original file: src/proto/weir/v1/internal/link.proto


export interface RecordJobLossResponse {
}

export interface RecordJobLossResponse__Output {
}
