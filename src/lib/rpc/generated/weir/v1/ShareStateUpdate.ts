// Original file: src/proto/weir/v1/internal/replica.proto

import type { SharePage as _weir_v1_SharePage, SharePage__Output as _weir_v1_SharePage__Output } from '../../weir/v1/SharePage.ts';
import type { Long } from '@grpc/proto-loader';

export interface ShareStateUpdate {
  'topicId'?: (string);
  'partition'?: (number);
  'leaderEpoch'?: (number);
  'owner'?: (number | string | Long);
  'sequence'?: (number | string | Long);
  'state'?: (Buffer | Uint8Array | string);
  'pages'?: (_weir_v1_SharePage)[];
  'isStaged'?: (boolean);
  'baseSequence'?: (number | string | Long);
  'loadedPages'?: (number);
}

export interface ShareStateUpdate__Output {
  'topicId': (string);
  'partition': (number);
  'leaderEpoch': (number);
  'owner': (number);
  'sequence': (number);
  'state': (Buffer);
  'pages': (_weir_v1_SharePage__Output)[];
  'isStaged': (boolean);
  'baseSequence': (number);
  'loadedPages': (number);
}
