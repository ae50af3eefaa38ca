// Original file: src/proto/weir/v1/common.proto

import type { Leader as _weir_v1_Leader, Leader__Output as _weir_v1_Leader__Output } from '../../weir/v1/Leader.ts';

export interface Status {
  'code'?: (number);
  'name'?: (string);
  'message'?: (string);
  'hint'?: (string);
  'leader'?: (_weir_v1_Leader | null);
  'retriable'?: (boolean);
}

export interface Status__Output {
  'code': (number);
  'name': (string);
  'message': (string);
  'hint': (string);
  'leader': (_weir_v1_Leader__Output | null);
  'retriable': (boolean);
}
