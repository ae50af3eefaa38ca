// Original file: src/proto/weir/v1/mirrors.proto

import type { Long } from '@grpc/proto-loader';

export interface VerifyMirrorRequest {
  'name'?: (string);
  'topic'?: (string);
  'partition'?: (number);
  'offset'?: (number | string | Long);
  'endOffset'?: (number | string | Long);
  'checkKeys'?: (boolean);
  '_endOffset'?: "endOffset";
  '_checkKeys'?: "checkKeys";
}

export interface VerifyMirrorRequest__Output {
  'name': (string);
  'topic': (string);
  'partition': (number);
  'offset': (number);
  'endOffset'?: (number);
  'checkKeys'?: (boolean);
  '_endOffset'?: "endOffset";
  '_checkKeys'?: "checkKeys";
}
