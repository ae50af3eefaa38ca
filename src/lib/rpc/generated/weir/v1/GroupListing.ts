// Original file: src/proto/weir/v1/groups.proto


export interface GroupListing {
  'group'?: (string);
  'state'?: (string);
  'type'?: (string);
  'protocolType'?: (string);
  'coordinator'?: (number);
}

export interface GroupListing__Output {
  'group': (string);
  'state': (string);
  'type': (string);
  'protocolType': (string);
  'coordinator': (number);
}
