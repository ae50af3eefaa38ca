// Original file: src/proto/weir/v1/admin.proto


export interface DeleteTopicsRequest {
  'names'?: (string)[];
  'requestId'?: (string);
  'purge'?: (boolean);
  '_purge'?: "purge";
}

export interface DeleteTopicsRequest__Output {
  'names': (string)[];
  'requestId': (string);
  'purge'?: (boolean);
  '_purge'?: "purge";
}
