// Original file: src/proto/weir/v1/admin.proto


export interface AlterReplicationFactorRequest {
  'topic'?: (string);
  'replicationFactor'?: (number);
  'validateOnly'?: (boolean);
}

export interface AlterReplicationFactorRequest__Output {
  'topic': (string);
  'replicationFactor': (number);
  'validateOnly': (boolean);
}
