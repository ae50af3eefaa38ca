// Original file: src/proto/weir/v1/admin.proto

import type { HistoryPartition as _weir_v1_HistoryPartition, HistoryPartition__Output as _weir_v1_HistoryPartition__Output } from '../../weir/v1/HistoryPartition.ts';
import type { HistorySetting as _weir_v1_HistorySetting, HistorySetting__Output as _weir_v1_HistorySetting__Output } from '../../weir/v1/HistorySetting.ts';
import type { DataLoss as _weir_v1_DataLoss, DataLoss__Output as _weir_v1_DataLoss__Output } from '../../weir/v1/DataLoss.ts';
import type { Long } from '@grpc/proto-loader';

export interface HistoryEntry {
  'id'?: (number | string | Long);
  'timeMs'?: (number | string | Long);
  'type'?: (string);
  'cause'?: (string);
  'message'?: (string);
  'principal'?: (string);
  'host'?: (string);
  'protocol'?: (string);
  'topic'?: (string);
  'topicId'?: (string);
  'broker'?: (number);
  'controller'?: (number);
  'group'?: (string);
  'user'?: (string);
  'partitions'?: (_weir_v1_HistoryPartition)[];
  'partitionCount'?: (number);
  'settings'?: (_weir_v1_HistorySetting)[];
  'losses'?: (_weir_v1_DataLoss)[];
  '_principal'?: "principal";
  '_host'?: "host";
  '_protocol'?: "protocol";
  '_topic'?: "topic";
  '_topicId'?: "topicId";
  '_broker'?: "broker";
  '_controller'?: "controller";
  '_group'?: "group";
  '_user'?: "user";
}

export interface HistoryEntry__Output {
  'id': (number);
  'timeMs': (number);
  'type': (string);
  'cause': (string);
  'message': (string);
  'principal'?: (string);
  'host'?: (string);
  'protocol'?: (string);
  'topic'?: (string);
  'topicId'?: (string);
  'broker'?: (number);
  'controller'?: (number);
  'group'?: (string);
  'user'?: (string);
  'partitions': (_weir_v1_HistoryPartition__Output)[];
  'partitionCount': (number);
  'settings': (_weir_v1_HistorySetting__Output)[];
  'losses': (_weir_v1_DataLoss__Output)[];
  '_principal'?: "principal";
  '_host'?: "host";
  '_protocol'?: "protocol";
  '_topic'?: "topic";
  '_topicId'?: "topicId";
  '_broker'?: "broker";
  '_controller'?: "controller";
  '_group'?: "group";
  '_user'?: "user";
}
