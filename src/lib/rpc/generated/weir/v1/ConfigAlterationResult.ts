// Original file: src/proto/weir/v1/admin.proto

import type { ConfigResource as _weir_v1_ConfigResource, ConfigResource__Output as _weir_v1_ConfigResource__Output } from '../../weir/v1/ConfigResource.ts';
import type { Status as _weir_v1_Status, Status__Output as _weir_v1_Status__Output } from '../../weir/v1/Status.ts';
import type { WarningList as _weir_v1_WarningList, WarningList__Output as _weir_v1_WarningList__Output } from '../../weir/v1/WarningList.ts';

export interface ConfigAlterationResult {
  'resource'?: (_weir_v1_ConfigResource | null);
  'status'?: (_weir_v1_Status | null);
  'warnings'?: (_weir_v1_WarningList | null);
  '_warnings'?: "warnings";
}

export interface ConfigAlterationResult__Output {
  'resource': (_weir_v1_ConfigResource__Output | null);
  'status': (_weir_v1_Status__Output | null);
  'warnings'?: (_weir_v1_WarningList__Output | null);
  '_warnings'?: "warnings";
}
