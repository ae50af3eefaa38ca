// Original file: src/proto/weir/v1/admin.proto


export interface HistoryPartition {
  'topic'?: (string);
  'partition'?: (number);
  'before'?: (number)[];
  'after'?: (number)[];
  'unclean'?: (boolean);
  'eligible'?: (number)[];
}

export interface HistoryPartition__Output {
  'topic': (string);
  'partition': (number);
  'before': (number)[];
  'after': (number)[];
  'unclean': (boolean);
  'eligible': (number)[];
}
