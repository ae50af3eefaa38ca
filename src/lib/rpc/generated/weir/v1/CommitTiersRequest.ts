// Original file: src/proto/weir/v1/internal/link.proto

import type { TierProposal as _weir_v1_TierProposal, TierProposal__Output as _weir_v1_TierProposal__Output } from '../../weir/v1/TierProposal.ts';
import type { Long } from '@grpc/proto-loader';

export interface CommitTiersRequest {
  'brokerId'?: (number);
  'brokerEpoch'?: (number | string | Long);
  'archiveId'?: (string);
  'proposals'?: (_weir_v1_TierProposal)[];
  'sweptTopicIds'?: (string)[];
  'orphanedTopicIds'?: (string)[];
}

export interface CommitTiersRequest__Output {
  'brokerId': (number);
  'brokerEpoch': (number);
  'archiveId': (string);
  'proposals': (_weir_v1_TierProposal__Output)[];
  'sweptTopicIds': (string)[];
  'orphanedTopicIds': (string)[];
}
