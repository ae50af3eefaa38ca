// Original file: src/proto/weir/v1/data.proto


export interface PartitionMetadata {
  'partition'?: (number);
  'leader'?: (number);
  'leaderEpoch'?: (number);
  'partitionEpoch'?: (number);
  'replicas'?: (number)[];
  'isr'?: (number)[];
  'eligible'?: (number)[];
}

export interface PartitionMetadata__Output {
  'partition': (number);
  'leader': (number);
  'leaderEpoch': (number);
  'partitionEpoch': (number);
  'replicas': (number)[];
  'isr': (number)[];
  'eligible': (number)[];
}
