// Original file: src/proto/weir/v1/node.proto

import type { FullTable as _weir_v1_FullTable, FullTable__Output as _weir_v1_FullTable__Output } from '../../weir/v1/FullTable.ts';

export interface FullTables {
  'tables'?: (_weir_v1_FullTable)[];
}

export interface FullTables__Output {
  'tables': (_weir_v1_FullTable__Output)[];
}
