// Original file: src/proto/weir/v1/admin.proto


export interface StalledMoves {
  'reason'?: (string);
  'message'?: (string);
  'moves'?: (number);
}

export interface StalledMoves__Output {
  'reason': (string);
  'message': (string);
  'moves': (number);
}
