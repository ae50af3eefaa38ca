// Original file: src/proto/weir/v1/mirrors.proto


export interface DeleteMirrorRequest {
  'name'?: (string);
  'deleteTopics'?: (boolean);
  'requestId'?: (string);
}

export interface DeleteMirrorRequest__Output {
  'name': (string);
  'deleteTopics': (boolean);
  'requestId': (string);
}
