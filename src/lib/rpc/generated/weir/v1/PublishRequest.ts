// Original file: src/proto/weir/v1/records.proto

import type { Record as _weir_v1_Record, Record__Output as _weir_v1_Record__Output } from '../../weir/v1/Record.ts';

export interface PublishRequest {
  'topic'?: (string);
  'records'?: (_weir_v1_Record)[];
  'producerToken'?: (Buffer | Uint8Array | string);
  'partition'?: (number);
  '_partition'?: "partition";
}

export interface PublishRequest__Output {
  'topic': (string);
  'records': (_weir_v1_Record__Output)[];
  'producerToken': (Buffer);
  'partition'?: (number);
  '_partition'?: "partition";
}
