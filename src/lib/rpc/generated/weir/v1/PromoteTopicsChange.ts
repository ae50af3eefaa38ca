// Original file: src/proto/weir/v1/internal/link.proto

import type { PromotedTopicEnds as _weir_v1_PromotedTopicEnds, PromotedTopicEnds__Output as _weir_v1_PromotedTopicEnds__Output } from '../../weir/v1/PromotedTopicEnds.ts';
import type { Long } from '@grpc/proto-loader';

export interface PromoteTopicsChange {
  'managerEpoch'?: (number | string | Long);
  'topicIds'?: (string)[];
  'force'?: (boolean);
  'finish'?: (boolean);
  'ends'?: (number | string | Long)[];
  'partitionEnds'?: (_weir_v1_PromotedTopicEnds)[];
}

export interface PromoteTopicsChange__Output {
  'managerEpoch': (number);
  'topicIds': (string)[];
  'force': (boolean);
  'finish': (boolean);
  'ends': (number)[];
  'partitionEnds': (_weir_v1_PromotedTopicEnds__Output)[];
}
