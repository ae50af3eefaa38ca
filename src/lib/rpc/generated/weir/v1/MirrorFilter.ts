// Original file: src/proto/weir/v1/mirrors.proto


export interface MirrorFilter {
  'include'?: (string)[];
  'exclude'?: (string)[];
}

export interface MirrorFilter__Output {
  'include': (string)[];
  'exclude': (string)[];
}
