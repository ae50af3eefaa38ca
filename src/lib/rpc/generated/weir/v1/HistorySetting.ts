// Original file: src/proto/weir/v1/admin.proto


export interface HistorySetting {
  'key'?: (string);
  'before'?: (string);
  'after'?: (string);
  '_before'?: "before";
  '_after'?: "after";
}

export interface HistorySetting__Output {
  'key': (string);
  'before'?: (string);
  'after'?: (string);
  '_before'?: "before";
  '_after'?: "after";
}
