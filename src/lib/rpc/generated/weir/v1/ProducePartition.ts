// Original file: src/proto/weir/v1/data.proto

import type { RecordList as _weir_v1_RecordList, RecordList__Output as _weir_v1_RecordList__Output } from '../../weir/v1/RecordList.ts';

export interface ProducePartition {
  'topic'?: (string);
  'partition'?: (number);
  'leaderEpoch'?: (number);
  'records'?: (_weir_v1_RecordList | null);
  'batch'?: (Buffer | Uint8Array | string);
  'baseSequence'?: (number);
  '_leaderEpoch'?: "leaderEpoch";
  'form'?: "records"|"batch";
  '_baseSequence'?: "baseSequence";
}

export interface ProducePartition__Output {
  'topic': (string);
  'partition': (number);
  'leaderEpoch'?: (number);
  'records'?: (_weir_v1_RecordList__Output | null);
  'batch'?: (Buffer);
  'baseSequence'?: (number);
  '_leaderEpoch'?: "leaderEpoch";
  'form'?: "records"|"batch";
  '_baseSequence'?: "baseSequence";
}
