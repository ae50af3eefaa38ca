// Original file: src/proto/weir/v1/internal/link.proto

import type { Long } from '@grpc/proto-loader';

export interface RegisterBrokerRequest {
  'clusterId'?: (string);
  'brokerId'?: (number);
  'incarnationId'?: (string);
  'address'?: (string);
  'httpAddress'?: (string);
  'rack'?: (string);
  'previousBrokerEpoch'?: (number | string | Long);
  'directoryId'?: (string);
  'kafkaAddress'?: (string);
  'hasState'?: (boolean);
  'topicIds'?: (string)[];
  'version'?: (string);
  'featureLevel'?: (number);
  'hostId'?: (string);
  'directoryEpoch'?: (number | string | Long);
  '_version'?: "version";
  '_featureLevel'?: "featureLevel";
  '_hostId'?: "hostId";
  '_directoryEpoch'?: "directoryEpoch";
}

export interface RegisterBrokerRequest__Output {
  'clusterId': (string);
  'brokerId': (number);
  'incarnationId': (string);
  'address': (string);
  'httpAddress': (string);
  'rack': (string);
  'previousBrokerEpoch': (number);
  'directoryId': (string);
  'kafkaAddress': (string);
  'hasState': (boolean);
  'topicIds': (string)[];
  'version'?: (string);
  'featureLevel'?: (number);
  'hostId'?: (string);
  'directoryEpoch'?: (number);
  '_version'?: "version";
  '_featureLevel'?: "featureLevel";
  '_hostId'?: "hostId";
  '_directoryEpoch'?: "directoryEpoch";
}
