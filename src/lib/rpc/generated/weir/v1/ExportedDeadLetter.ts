// Original file: src/proto/weir/v1/queues.proto


export interface ExportedDeadLetter {
  'attempts'?: (number);
  'error'?: (string);
  'worker'?: (string);
  'batch'?: (Buffer | Uint8Array | string);
}

export interface ExportedDeadLetter__Output {
  'attempts': (number);
  'error': (string);
  'worker': (string);
  'batch': (Buffer);
}
