// Original file: src/proto/weir/v1/internal/replica.proto

import type { Long } from '@grpc/proto-loader';

export interface ReplicaSubscribe {
  'subscription'?: (number);
  'topicId'?: (string);
  'partition'?: (number);
  'leaderEpoch'?: (number);
  'fetchOffset'?: (number | string | Long);
  'lastFetchedEpoch'?: (number);
  'ackOffset'?: (number | string | Long);
  'logStartOffset'?: (number | string | Long);
  'purgedOffset'?: (number | string | Long);
  'needsProducers'?: (boolean);
  'isOnlyRemote'?: (boolean);
  'confirmedLogStart'?: (number | string | Long);
  'sendLimit'?: (number | string | Long);
  '_purgedOffset'?: "purgedOffset";
  '_needsProducers'?: "needsProducers";
  '_isOnlyRemote'?: "isOnlyRemote";
  '_confirmedLogStart'?: "confirmedLogStart";
  '_sendLimit'?: "sendLimit";
}

export interface ReplicaSubscribe__Output {
  'subscription': (number);
  'topicId': (string);
  'partition': (number);
  'leaderEpoch': (number);
  'fetchOffset': (number);
  'lastFetchedEpoch': (number);
  'ackOffset': (number);
  'logStartOffset': (number);
  'purgedOffset'?: (number);
  'needsProducers'?: (boolean);
  'isOnlyRemote'?: (boolean);
  'confirmedLogStart'?: (number);
  'sendLimit'?: (number);
  '_purgedOffset'?: "purgedOffset";
  '_needsProducers'?: "needsProducers";
  '_isOnlyRemote'?: "isOnlyRemote";
  '_confirmedLogStart'?: "confirmedLogStart";
  '_sendLimit'?: "sendLimit";
}
