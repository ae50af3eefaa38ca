// Original file: src/proto/weir/v1/admin.proto

import type { DataLoss as _weir_v1_DataLoss, DataLoss__Output as _weir_v1_DataLoss__Output } from '../../weir/v1/DataLoss.ts';

export interface DataLossList {
  'losses'?: (_weir_v1_DataLoss)[];
  'total'?: (number);
}

export interface DataLossList__Output {
  'losses': (_weir_v1_DataLoss__Output)[];
  'total': (number);
}
