// Original file: proto/replica.proto


export interface SuggestVotersResponse {
}

export interface SuggestVotersResponse__Output {
}
