// Original file: src/proto/weir/v1/groups.proto


export interface GroupSelection {
  'topic'?: (string);
  'groups'?: (string)[];
}

export interface GroupSelection__Output {
  'topic': (string);
  'groups': (string)[];
}
