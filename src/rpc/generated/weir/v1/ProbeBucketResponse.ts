// Original file: src/proto/weir/v1/backups.proto


export interface ProbeBucketResponse {
  'url'?: (string);
  'error'?: (string);
}

export interface ProbeBucketResponse__Output {
  'url': (string);
  'error': (string);
}
