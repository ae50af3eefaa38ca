// Original file: src/proto/weir/v1/admin.proto


export interface PurgeDeletedTopicRequest {
  'name'?: (string);
  'topicId'?: (string);
  'requestId'?: (string);
}

export interface PurgeDeletedTopicRequest__Output {
  'name': (string);
  'topicId': (string);
  'requestId': (string);
}
