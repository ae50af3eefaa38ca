// Original file: proto/admin.proto


export interface FinalizeUpgradeResponse {
  'previousLevel'?: (number);
  'level'?: (number);
}

export interface FinalizeUpgradeResponse__Output {
  'previousLevel': (number);
  'level': (number);
}
