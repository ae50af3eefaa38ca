// Original file: src/proto/weir/v1/mirrors.proto


export interface PromoteMirrorRequest {
  'name'?: (string);
  'topics'?: (string)[];
  'force'?: (boolean);
  'dryRun'?: (boolean);
  'accept'?: (string)[];
}

export interface PromoteMirrorRequest__Output {
  'name': (string);
  'topics': (string)[];
  'force': (boolean);
  'dryRun': (boolean);
  'accept': (string)[];
}
