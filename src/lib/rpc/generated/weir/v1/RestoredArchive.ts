// Original file: src/proto/weir/v1/internal/link.proto


export interface RestoredArchive {
  'id'?: (string);
  'url'?: (string);
}

export interface RestoredArchive__Output {
  'id': (string);
  'url': (string);
}
