// Original file: proto/admin.proto


export interface ListConfigResourcesResponse {
  'names'?: (string)[];
}

export interface ListConfigResourcesResponse__Output {
  'names': (string)[];
}
