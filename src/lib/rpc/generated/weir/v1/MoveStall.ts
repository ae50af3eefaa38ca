// Original file: src/proto/weir/v1/admin.proto


export interface MoveStall {
  'reason'?: (string);
  'message'?: (string);
}

export interface MoveStall__Output {
  'reason': (string);
  'message': (string);
}
