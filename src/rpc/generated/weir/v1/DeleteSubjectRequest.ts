// Original file: proto/schemas.proto


export interface DeleteSubjectRequest {
  'subject'?: (string);
  'permanent'?: (boolean);
}

export interface DeleteSubjectRequest__Output {
  'subject': (string);
  'permanent': (boolean);
}
