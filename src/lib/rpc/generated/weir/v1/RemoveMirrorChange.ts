// Original file: src/proto/weir/v1/internal/link.proto


export interface RemoveMirrorChange {
  'deleteTopics'?: (boolean);
}

export interface RemoveMirrorChange__Output {
  'deleteTopics': (boolean);
}
