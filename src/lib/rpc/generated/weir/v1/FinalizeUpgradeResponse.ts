// Original file: src/proto/weir/v1/admin.proto


export interface FinalizeUpgradeResponse {
  'previousLevel'?: (number);
  'level'?: (number);
}

export interface FinalizeUpgradeResponse__Output {
  'previousLevel': (number);
  'level': (number);
}
