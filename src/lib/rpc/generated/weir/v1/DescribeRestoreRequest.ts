// Original file: src/proto/weir/v1/backups.proto


export interface DescribeRestoreRequest {
  'topic'?: (string);
}

export interface DescribeRestoreRequest__Output {
  'topic': (string);
}
