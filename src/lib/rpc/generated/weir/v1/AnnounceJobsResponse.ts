// Original file: src/proto/weir/v1/internal/replica.proto


export interface AnnounceJobsResponse {
}

export interface AnnounceJobsResponse__Output {
}
