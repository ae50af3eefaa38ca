// Original file: src/proto/weir/v1/admin.proto

import type { Long } from '@grpc/proto-loader';

export interface ListHistoryRequest {
  'topic'?: (string);
  'partition'?: (number);
  'broker'?: (number);
  'types'?: (string)[];
  'sinceMs'?: (number | string | Long);
  'untilMs'?: (number | string | Long);
  'limit'?: (number);
  'before'?: (number | string | Long);
  '_topic'?: "topic";
  '_partition'?: "partition";
  '_broker'?: "broker";
  '_sinceMs'?: "sinceMs";
  '_untilMs'?: "untilMs";
  '_limit'?: "limit";
  '_before'?: "before";
}

export interface ListHistoryRequest__Output {
  'topic'?: (string);
  'partition'?: (number);
  'broker'?: (number);
  'types': (string)[];
  'sinceMs'?: (number);
  'untilMs'?: (number);
  'limit'?: (number);
  'before'?: (number);
  '_topic'?: "topic";
  '_partition'?: "partition";
  '_broker'?: "broker";
  '_sinceMs'?: "sinceMs";
  '_untilMs'?: "untilMs";
  '_limit'?: "limit";
  '_before'?: "before";
}
