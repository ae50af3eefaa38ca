// Original file: src/proto/weir/v1/node.proto

import type { Long } from '@grpc/proto-loader';

export interface BrokerUsage {
  'startTimeMs'?: (number | string | Long);
  'uptimeMs'?: (number | string | Long);
  'producedBytes'?: (number | string | Long);
  'fetchedBytes'?: (number | string | Long);
  'logBytes'?: (number | string | Long);
  'totalBytes'?: (number | string | Long);
  'usableBytes'?: (number | string | Long);
}

export interface BrokerUsage__Output {
  'startTimeMs': (number);
  'uptimeMs': (number);
  'producedBytes': (number);
  'fetchedBytes': (number);
  'logBytes': (number);
  'totalBytes': (number);
  'usableBytes': (number);
}
