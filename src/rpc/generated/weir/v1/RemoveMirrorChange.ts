// Original file: proto/link.proto


export interface RemoveMirrorChange {
  'deleteTopics'?: (boolean);
}

export interface RemoveMirrorChange__Output {
  'deleteTopics': (boolean);
}
