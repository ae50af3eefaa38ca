// Original file: src/proto/weir/v1/backups.proto


export interface ProbeBucketResponse {
  'url'?: (string);
  'error'?: (string);
  'versioned'?: (boolean);
}

export interface ProbeBucketResponse__Output {
  'url': (string);
  'error': (string);
  'versioned': (boolean);
}
