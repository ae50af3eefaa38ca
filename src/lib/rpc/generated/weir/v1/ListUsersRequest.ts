// Original file: src/proto/weir/v1/admin.proto


export interface ListUsersRequest {
  'user'?: (string);
  '_user'?: "user";
}

export interface ListUsersRequest__Output {
  'user'?: (string);
  '_user'?: "user";
}
