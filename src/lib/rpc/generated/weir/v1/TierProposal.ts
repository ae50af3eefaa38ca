// Original file: src/proto/weir/v1/internal/link.proto

import type { Long } from '@grpc/proto-loader';

export interface TierProposal {
  'topicId'?: (string);
  'partition'?: (number);
  'leaderEpoch'?: (number);
  'baseSequence'?: (number | string | Long);
  'isRecovered'?: (boolean);
  'sequence'?: (number | string | Long);
  'rootKey'?: (string);
  'rootBytes'?: (number);
  'rootCrc'?: (number);
  'startOffset'?: (number | string | Long);
  'endOffset'?: (number | string | Long);
  'lastEpoch'?: (number);
  'bytes'?: (number | string | Long);
  'maxTimestamp'?: (number | string | Long);
  'discardedOffset'?: (number | string | Long);
  'isBackupOnly'?: (boolean);
  'basisEndOffset'?: (number | string | Long);
  'basisLastEpoch'?: (number);
  '_isBackupOnly'?: "isBackupOnly";
  '_basisEndOffset'?: "basisEndOffset";
  '_basisLastEpoch'?: "basisLastEpoch";
}

export interface TierProposal__Output {
  'topicId': (string);
  'partition': (number);
  'leaderEpoch': (number);
  'baseSequence': (number);
  'isRecovered': (boolean);
  'sequence': (number);
  'rootKey': (string);
  'rootBytes': (number);
  'rootCrc': (number);
  'startOffset': (number);
  'endOffset': (number);
  'lastEpoch': (number);
  'bytes': (number);
  'maxTimestamp': (number);
  'discardedOffset': (number);
  'isBackupOnly'?: (boolean);
  'basisEndOffset'?: (number);
  'basisLastEpoch'?: (number);
  '_isBackupOnly'?: "isBackupOnly";
  '_basisEndOffset'?: "basisEndOffset";
  '_basisLastEpoch'?: "basisLastEpoch";
}
