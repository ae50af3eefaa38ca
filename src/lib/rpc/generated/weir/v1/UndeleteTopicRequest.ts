// Original file: src/proto/weir/v1/admin.proto


export interface UndeleteTopicRequest {
  'name'?: (string);
  'topicId'?: (string);
  'force'?: (boolean);
  'requestId'?: (string);
}

export interface UndeleteTopicRequest__Output {
  'name': (string);
  'topicId': (string);
  'force': (boolean);
  'requestId': (string);
}
