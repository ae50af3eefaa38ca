// Original file: src/proto/weir/v1/backups.proto


export interface EarlierArchive {
  'archiveId'?: (string);
  'url'?: (string);
  'needed'?: (boolean);
}

export interface EarlierArchive__Output {
  'archiveId': (string);
  'url': (string);
  'needed': (boolean);
}
