// Original file: src/proto/weir/v1/mirrors.proto


export interface PauseMirrorRequest {
  'name'?: (string);
}

export interface PauseMirrorRequest__Output {
  'name': (string);
}
