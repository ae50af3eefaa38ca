// Original file: src/proto/weir/v1/admin.proto


export interface LeaderlessPartition {
  'topic'?: (string);
  'partition'?: (number);
  'isr'?: (number)[];
}

export interface LeaderlessPartition__Output {
  'topic': (string);
  'partition': (number);
  'isr': (number)[];
}
