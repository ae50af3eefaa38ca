// Original file: src/proto/weir/v1/data.proto


export interface RecordError {
  'index'?: (number);
  'message'?: (string);
}

export interface RecordError__Output {
  'index': (number);
  'message': (string);
}
