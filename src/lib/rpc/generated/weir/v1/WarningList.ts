// Original file: src/proto/weir/v1/admin.proto


export interface WarningList {
  'messages'?: (string)[];
}

export interface WarningList__Output {
  'messages': (string)[];
}
