// Original file: src/proto/weir/v1/admin.proto


export interface TopicListing {
  'name'?: (string);
  'topicId'?: (string);
  'partitions'?: (number);
  'replicationFactor'?: (number);
  'internal'?: (boolean);
  'maxReplicationFactor'?: (number);
}

export interface TopicListing__Output {
  'name': (string);
  'topicId': (string);
  'partitions': (number);
  'replicationFactor': (number);
  'internal': (boolean);
  'maxReplicationFactor': (number);
}
