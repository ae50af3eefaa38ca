// Original file: src/proto/weir/v1/admin.proto


export interface UndeleteTopicResponse {
  'topicId'?: (string);
  'partitions'?: (number);
  'offlinePartitions'?: (number)[];
}

export interface UndeleteTopicResponse__Output {
  'topicId': (string);
  'partitions': (number);
  'offlinePartitions': (number)[];
}
