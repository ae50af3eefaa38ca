// Original file: src/proto/weir/v1/records.proto

import type { RecordPosition as _weir_v1_RecordPosition, RecordPosition__Output as _weir_v1_RecordPosition__Output } from '../../weir/v1/RecordPosition.ts';

export interface PublishResponse {
  'positions'?: (_weir_v1_RecordPosition)[];
  'producerToken'?: (Buffer | Uint8Array | string);
}

export interface PublishResponse__Output {
  'positions': (_weir_v1_RecordPosition__Output)[];
  'producerToken': (Buffer);
}
