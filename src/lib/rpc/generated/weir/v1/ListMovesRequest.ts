// Original file: src/proto/weir/v1/admin.proto


export interface ListMovesRequest {
  'topics'?: (string)[];
  'paged'?: (boolean);
  'afterTopic'?: (string);
  'afterPartition'?: (number);
  '_paged'?: "paged";
  '_afterTopic'?: "afterTopic";
  '_afterPartition'?: "afterPartition";
}

export interface ListMovesRequest__Output {
  'topics': (string)[];
  'paged'?: (boolean);
  'afterTopic'?: (string);
  'afterPartition'?: (number);
  '_paged'?: "paged";
  '_afterTopic'?: "afterTopic";
  '_afterPartition'?: "afterPartition";
}
