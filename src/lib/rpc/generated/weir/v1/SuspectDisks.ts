// Original file: src/proto/weir/v1/internal/link.proto


export interface SuspectDisks {
  'brokers'?: (number)[];
}

export interface SuspectDisks__Output {
  'brokers': (number)[];
}
