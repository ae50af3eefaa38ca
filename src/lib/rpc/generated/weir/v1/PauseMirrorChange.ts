// Original file: src/proto/weir/v1/internal/link.proto


export interface PauseMirrorChange {
  'paused'?: (boolean);
}

export interface PauseMirrorChange__Output {
  'paused': (boolean);
}
