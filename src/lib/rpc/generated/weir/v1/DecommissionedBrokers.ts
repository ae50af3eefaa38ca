// Original file: src/proto/weir/v1/admin.proto


export interface DecommissionedBrokers {
  'ids'?: (number)[];
}

export interface DecommissionedBrokers__Output {
  'ids': (number)[];
}
