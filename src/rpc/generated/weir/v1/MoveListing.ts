// Original file: proto/admin.proto


export interface MoveListing {
  'topic'?: (string);
  'partition'?: (number);
  'replicas'?: (number)[];
  'adding'?: (number)[];
  'removing'?: (number)[];
  'isr'?: (number)[];
  'queued'?: (boolean);
  '_queued'?: "queued";
}

export interface MoveListing__Output {
  'topic': (string);
  'partition': (number);
  'replicas': (number)[];
  'adding': (number)[];
  'removing': (number)[];
  'isr': (number)[];
  'queued'?: (boolean);
  '_queued'?: "queued";
}
