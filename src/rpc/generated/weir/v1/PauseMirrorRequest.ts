// Original file: proto/mirrors.proto


export interface PauseMirrorRequest {
  'name'?: (string);
}

export interface PauseMirrorRequest__Output {
  'name': (string);
}
