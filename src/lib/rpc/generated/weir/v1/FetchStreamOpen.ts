// Original file: src/proto/weir/v1/data.proto

import type { FetchForm as _weir_v1_FetchForm, FetchForm__Output as _weir_v1_FetchForm__Output } from '../../weir/v1/FetchForm.ts';
import type { Isolation as _weir_v1_Isolation, Isolation__Output as _weir_v1_Isolation__Output } from '../../weir/v1/Isolation.ts';

export interface FetchStreamOpen {
  'form'?: (_weir_v1_FetchForm);
  'creditBytes'?: (number);
  'isolation'?: (_weir_v1_Isolation);
  '_isolation'?: "isolation";
}

export interface FetchStreamOpen__Output {
  'form': (_weir_v1_FetchForm__Output);
  'creditBytes': (number);
  'isolation'?: (_weir_v1_Isolation__Output);
  '_isolation'?: "isolation";
}
