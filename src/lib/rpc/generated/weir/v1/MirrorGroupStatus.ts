// Original file: src/proto/weir/v1/mirrors.proto


export interface MirrorGroupStatus {
  'group'?: (string);
  'isQueue'?: (boolean);
  'state'?: (string);
  'reason'?: (string);
  'isActive'?: (boolean);
}

export interface MirrorGroupStatus__Output {
  'group': (string);
  'isQueue': (boolean);
  'state': (string);
  'reason': (string);
  'isActive': (boolean);
}
