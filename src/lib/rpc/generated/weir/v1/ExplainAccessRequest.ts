// Original file: src/proto/weir/v1/admin.proto


export interface ExplainAccessRequest {
  'principal'?: (string);
  'host'?: (string);
  'operation'?: (string);
  'resourceType'?: (string);
  'resourceName'?: (string);
}

export interface ExplainAccessRequest__Output {
  'principal': (string);
  'host': (string);
  'operation': (string);
  'resourceType': (string);
  'resourceName': (string);
}
