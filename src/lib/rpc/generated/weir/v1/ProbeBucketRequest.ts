// Original file: src/proto/weir/v1/backups.proto


export interface ProbeBucketRequest {
}

export interface ProbeBucketRequest__Output {
}
