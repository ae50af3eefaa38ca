// Original file: proto/link.proto


export interface SuspectDisks {
  'brokers'?: (number)[];
}

export interface SuspectDisks__Output {
  'brokers': (number)[];
}
