// Original file: src/proto/weir/v1/internal/link.proto

import type { Long } from '@grpc/proto-loader';

export interface PromoteTopicsChange {
  'managerEpoch'?: (number | string | Long);
  'topicIds'?: (string)[];
  'force'?: (boolean);
  'finish'?: (boolean);
  'ends'?: (number | string | Long)[];
}

export interface PromoteTopicsChange__Output {
  'managerEpoch': (number);
  'topicIds': (string)[];
  'force': (boolean);
  'finish': (boolean);
  'ends': (number)[];
}
