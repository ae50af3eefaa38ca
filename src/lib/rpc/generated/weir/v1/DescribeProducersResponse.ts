// Original file: src/proto/weir/v1/data.proto

import type { Status as _weir_v1_Status, Status__Output as _weir_v1_Status__Output } from '../../weir/v1/Status.ts';
import type { ActiveProducer as _weir_v1_ActiveProducer, ActiveProducer__Output as _weir_v1_ActiveProducer__Output } from '../../weir/v1/ActiveProducer.ts';

export interface DescribeProducersResponse {
  'status'?: (_weir_v1_Status | null);
  'producers'?: (_weir_v1_ActiveProducer)[];
}

export interface DescribeProducersResponse__Output {
  'status': (_weir_v1_Status__Output | null);
  'producers': (_weir_v1_ActiveProducer__Output)[];
}
