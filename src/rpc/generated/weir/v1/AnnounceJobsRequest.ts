// Original file: src/proto/weir/v1/internal/replica.proto


export interface AnnounceJobsRequest {
  'topicId'?: (string);
}

export interface AnnounceJobsRequest__Output {
  'topicId': (string);
}
