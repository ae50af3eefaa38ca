// Original file: proto/replica.proto


export interface ReadMissedMarkersRequest {
  'topicId'?: (string);
  'partition'?: (number);
}

export interface ReadMissedMarkersRequest__Output {
  'topicId': (string);
  'partition': (number);
}
