// Original file: src/proto/weir/v1/backups.proto


export interface BackupProblem {
  'code'?: (string);
  'message'?: (string);
  'topic'?: (string);
}

export interface BackupProblem__Output {
  'code': (string);
  'message': (string);
  'topic': (string);
}
