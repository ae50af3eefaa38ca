// Original file: proto/backups.proto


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
