// Original file: src/proto/weir/v1/schemas.proto


export interface DeleteSubjectRequest {
  'subject'?: (string);
  'permanent'?: (boolean);
  'requestId'?: (string);
  '_requestId'?: "requestId";
}

export interface DeleteSubjectRequest__Output {
  'subject': (string);
  'permanent': (boolean);
  'requestId'?: (string);
  '_requestId'?: "requestId";
}
