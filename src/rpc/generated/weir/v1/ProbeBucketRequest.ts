// Original file: proto/backups.proto


export interface ProbeBucketRequest {
}

export interface ProbeBucketRequest__Output {
}
