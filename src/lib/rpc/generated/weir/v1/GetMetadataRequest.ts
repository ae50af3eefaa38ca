// Original file: src/proto/weir/v1/data.proto


export interface GetMetadataRequest {
  'topics'?: (string)[];
  'describeConnection'?: (boolean);
  '_describeConnection'?: "describeConnection";
}

export interface GetMetadataRequest__Output {
  'topics': (string)[];
  'describeConnection'?: (boolean);
  '_describeConnection'?: "describeConnection";
}
