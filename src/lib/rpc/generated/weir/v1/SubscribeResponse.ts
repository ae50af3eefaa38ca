// Original file: src/proto/weir/v1/records.proto

import type { Record as _weir_v1_Record, Record__Output as _weir_v1_Record__Output } from '../../weir/v1/Record.ts';
import type { SubscribeNotice as _weir_v1_SubscribeNotice, SubscribeNotice__Output as _weir_v1_SubscribeNotice__Output } from '../../weir/v1/SubscribeNotice.ts';
import type { SubscribeAssignment as _weir_v1_SubscribeAssignment, SubscribeAssignment__Output as _weir_v1_SubscribeAssignment__Output } from '../../weir/v1/SubscribeAssignment.ts';
import type { Long } from '@grpc/proto-loader';

export interface SubscribeResponse {
  'number'?: (number | string | Long);
  'topic'?: (string);
  'partition'?: (number);
  'nextOffset'?: (number | string | Long);
  'topicId'?: (string);
  'records'?: (_weir_v1_Record)[];
  'notice'?: (_weir_v1_SubscribeNotice | null);
  'assignment'?: (_weir_v1_SubscribeAssignment | null);
  '_assignment'?: "assignment";
}

export interface SubscribeResponse__Output {
  'number': (number);
  'topic': (string);
  'partition': (number);
  'nextOffset': (number);
  'topicId': (string);
  'records': (_weir_v1_Record__Output)[];
  'notice': (_weir_v1_SubscribeNotice__Output | null);
  'assignment'?: (_weir_v1_SubscribeAssignment__Output | null);
  '_assignment'?: "assignment";
}
