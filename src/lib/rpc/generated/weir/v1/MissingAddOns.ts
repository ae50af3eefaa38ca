// Original file: src/proto/weir/v1/node.proto

import type { MissingAddOn as _weir_v1_MissingAddOn, MissingAddOn__Output as _weir_v1_MissingAddOn__Output } from '../../weir/v1/MissingAddOn.ts';

export interface MissingAddOns {
  'addOns'?: (_weir_v1_MissingAddOn)[];
}

export interface MissingAddOns__Output {
  'addOns': (_weir_v1_MissingAddOn__Output)[];
}
