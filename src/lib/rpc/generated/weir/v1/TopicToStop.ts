// Original file: src/proto/weir/v1/internal/link.proto


export interface TopicToStop {
  'topicId'?: (string);
  'generation'?: (number);
  'partition'?: (number);
  'leaderEpoch'?: (number);
  'code'?: (string);
  'reason'?: (string);
}

export interface TopicToStop__Output {
  'topicId': (string);
  'generation': (number);
  'partition': (number);
  'leaderEpoch': (number);
  'code': (string);
  'reason': (string);
}
