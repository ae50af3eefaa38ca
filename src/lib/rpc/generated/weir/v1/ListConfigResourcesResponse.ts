// Original file: src/proto/weir/v1/admin.proto


export interface ListConfigResourcesResponse {
  'names'?: (string)[];
}

export interface ListConfigResourcesResponse__Output {
  'names': (string)[];
}
