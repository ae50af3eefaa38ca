// Original file: src/proto/weir/v1/data.proto

import type { FetchForm as _weir_v1_FetchForm, FetchForm__Output as _weir_v1_FetchForm__Output } from '../../weir/v1/FetchForm.ts';
import type { FetchPartition as _weir_v1_FetchPartition, FetchPartition__Output as _weir_v1_FetchPartition__Output } from '../../weir/v1/FetchPartition.ts';
import type { Isolation as _weir_v1_Isolation, Isolation__Output as _weir_v1_Isolation__Output } from '../../weir/v1/Isolation.ts';

export interface FetchRequest {
  'maxWaitMs'?: (number);
  'minBytes'?: (number);
  'maxBytes'?: (number);
  'form'?: (_weir_v1_FetchForm);
  'partitions'?: (_weir_v1_FetchPartition)[];
  'isolation'?: (_weir_v1_Isolation);
  '_isolation'?: "isolation";
}

export interface FetchRequest__Output {
  'maxWaitMs': (number);
  'minBytes': (number);
  'maxBytes': (number);
  'form': (_weir_v1_FetchForm__Output);
  'partitions': (_weir_v1_FetchPartition__Output)[];
  'isolation'?: (_weir_v1_Isolation__Output);
  '_isolation'?: "isolation";
}
