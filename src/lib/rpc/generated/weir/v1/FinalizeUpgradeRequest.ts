// Original file: src/proto/weir/v1/admin.proto


export interface FinalizeUpgradeRequest {
  'level'?: (number);
  'validateOnly'?: (boolean);
  'requestId'?: (string);
  '_level'?: "level";
}

export interface FinalizeUpgradeRequest__Output {
  'level'?: (number);
  'validateOnly': (boolean);
  'requestId': (string);
  '_level'?: "level";
}
