// Original file: src/proto/weir/v1/internal/link.proto


export interface StoredNameFilter {
  'include'?: (string)[];
  'exclude'?: (string)[];
}

export interface StoredNameFilter__Output {
  'include': (string)[];
  'exclude': (string)[];
}
