// Original file: src/proto/weir/v1/groups.proto


export interface GroupPartition {
  'topic'?: (string);
  'partition'?: (number);
  'topicId'?: (string);
  '_topicId'?: "topicId";
}

export interface GroupPartition__Output {
  'topic': (string);
  'partition': (number);
  'topicId'?: (string);
  '_topicId'?: "topicId";
}
