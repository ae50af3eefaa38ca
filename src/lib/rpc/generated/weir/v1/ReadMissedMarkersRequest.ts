// Original file: src/proto/weir/v1/internal/replica.proto


export interface ReadMissedMarkersRequest {
  'topicId'?: (string);
  'partition'?: (number);
}

export interface ReadMissedMarkersRequest__Output {
  'topicId': (string);
  'partition': (number);
}
