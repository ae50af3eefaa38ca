// Original file: src/proto/weir/v1/internal/replica.proto

import type { Long } from '@grpc/proto-loader';

export interface TopicToBackUp {
  'topicId'?: (string);
  'topic'?: (string);
  'isExcluded'?: (boolean);
  'partitions'?: (number)[];
  'leaderEpochs'?: (number)[];
  'tierStarts'?: (number | string | Long)[];
  'tierEnds'?: (number | string | Long)[];
}

export interface TopicToBackUp__Output {
  'topicId': (string);
  'topic': (string);
  'isExcluded': (boolean);
  'partitions': (number)[];
  'leaderEpochs': (number)[];
  'tierStarts': (number)[];
  'tierEnds': (number)[];
}
