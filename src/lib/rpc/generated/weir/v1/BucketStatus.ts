// Original file: src/proto/weir/v1/node.proto


export interface BucketStatus {
  'url'?: (string);
  'problems'?: (string)[];
  'warnings'?: (string)[];
  'restoring'?: (boolean);
}

export interface BucketStatus__Output {
  'url': (string);
  'problems': (string)[];
  'warnings': (string)[];
  'restoring': (boolean);
}
