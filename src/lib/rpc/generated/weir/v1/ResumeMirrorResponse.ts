// Original file: src/proto/weir/v1/mirrors.proto


export interface ResumeMirrorResponse {
  'topics'?: (string)[];
}

export interface ResumeMirrorResponse__Output {
  'topics': (string)[];
}
