// Original file: proto/mirrors.proto


export interface ResumeMirrorResponse {
  'topics'?: (string)[];
}

export interface ResumeMirrorResponse__Output {
  'topics': (string)[];
}
