// Original file: src/proto/weir/v1/mirrors.proto


export interface MirrorProblem {
  'code'?: (string);
  'message'?: (string);
  'topic'?: (string);
  'group'?: (string);
  'needsAction'?: (boolean);
  'name'?: (string);
  'effect'?: (string);
  '_name'?: "name";
  '_effect'?: "effect";
}

export interface MirrorProblem__Output {
  'code': (string);
  'message': (string);
  'topic': (string);
  'group': (string);
  'needsAction': (boolean);
  'name'?: (string);
  'effect'?: (string);
  '_name'?: "name";
  '_effect'?: "effect";
}
