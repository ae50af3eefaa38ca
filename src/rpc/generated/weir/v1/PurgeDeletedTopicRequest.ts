// Original file: proto/admin.proto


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
