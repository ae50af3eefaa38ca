// Original file: src/proto/weir/v1/internal/replica.proto


export interface RestoreDelay {
  'code'?: (string);
  'message'?: (string);
  'topic'?: (string);
}

export interface RestoreDelay__Output {
  'code': (string);
  'message': (string);
  'topic': (string);
}
