// Original file: src/proto/weir/v1/internal/replica.proto


export interface InspectRestoreRequest {
  'topicId'?: (string);
  '_topicId'?: "topicId";
}

export interface InspectRestoreRequest__Output {
  'topicId'?: (string);
  '_topicId'?: "topicId";
}
