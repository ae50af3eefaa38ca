// Original file: proto/link.proto


export interface PauseMirrorChange {
  'paused'?: (boolean);
}

export interface PauseMirrorChange__Output {
  'paused': (boolean);
}
