// Original file: src/proto/weir/v1/admin.proto


export interface ComparedLog {
  'brokerId'?: (number);
  'condition'?: (string);
}

export interface ComparedLog__Output {
  'brokerId': (number);
  'condition': (string);
}
