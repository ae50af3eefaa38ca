// Original file: src/proto/weir/v1/internal/replica.proto

import type { Long } from '@grpc/proto-loader';

export interface CopyCut {
  'ends'?: (number | string | Long)[];
  'obstacle'?: (string);
}

export interface CopyCut__Output {
  'ends': (number)[];
  'obstacle': (string);
}
