// Original file: src/proto/weir/v1/mirrors.proto


export interface DescribeMirrorRequest {
  'name'?: (string);
  'partitionsOf'?: (string)[];
}

export interface DescribeMirrorRequest__Output {
  'name': (string);
  'partitionsOf': (string)[];
}
