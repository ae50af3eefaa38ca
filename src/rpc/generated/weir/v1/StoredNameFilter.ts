// Original file: proto/link.proto


export interface StoredNameFilter {
  'include'?: (string)[];
  'exclude'?: (string)[];
}

export interface StoredNameFilter__Output {
  'include': (string)[];
  'exclude': (string)[];
}
