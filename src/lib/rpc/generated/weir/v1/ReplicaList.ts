// Original file: src/proto/weir/v1/admin.proto


export interface ReplicaList {
  'brokers'?: (number)[];
}

export interface ReplicaList__Output {
  'brokers': (number)[];
}
