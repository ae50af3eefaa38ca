// Original file: src/proto/weir/v1/internal/replica.proto


export interface SuggestVotersResponse {
}

export interface SuggestVotersResponse__Output {
}
