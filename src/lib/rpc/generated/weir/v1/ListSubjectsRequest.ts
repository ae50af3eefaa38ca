// Original file: src/proto/weir/v1/schemas.proto


export interface ListSubjectsRequest {
  'prefix'?: (string);
  'deleted'?: (boolean);
  'deletedOnly'?: (boolean);
  'pageToken'?: (string);
  'withSummary'?: (boolean);
  '_withSummary'?: "withSummary";
}

export interface ListSubjectsRequest__Output {
  'prefix': (string);
  'deleted': (boolean);
  'deletedOnly': (boolean);
  'pageToken': (string);
  'withSummary'?: (boolean);
  '_withSummary'?: "withSummary";
}
