// Original file: src/proto/weir/v1/internal/link.proto


export interface PeerList {
  'brokers'?: (number)[];
}

export interface PeerList__Output {
  'brokers': (number)[];
}
