// Original file: src/proto/weir/v1/mirrors.proto


export interface ResumeMirrorRequest {
  'name'?: (string);
  'topics'?: (string)[];
  'acceptGap'?: (boolean);
}

export interface ResumeMirrorRequest__Output {
  'name': (string);
  'topics': (string)[];
  'acceptGap': (boolean);
}
