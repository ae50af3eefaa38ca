// Original file: proto/groups.proto


export interface GroupSelection {
  'topic'?: (string);
  'groups'?: (string)[];
}

export interface GroupSelection__Output {
  'topic': (string);
  'groups': (string)[];
}
