// Original file: src/proto/weir/v1/admin.proto

import type { Long } from '@grpc/proto-loader';

export interface AddControllerResponse {
  'voter'?: (boolean);
  'changed'?: (boolean);
  'matchIndex'?: (number | string | Long);
  'commitIndex'?: (number | string | Long);
}

export interface AddControllerResponse__Output {
  'voter': (boolean);
  'changed': (boolean);
  'matchIndex': (number);
  'commitIndex': (number);
}
