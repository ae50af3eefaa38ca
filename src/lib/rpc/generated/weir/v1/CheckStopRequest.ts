// Original file: src/proto/weir/v1/admin.proto


export interface CheckStopRequest {
  'id'?: (number);
  'controller'?: (boolean);
  'allowDowntime'?: (boolean);
  'allowUnknown'?: (boolean);
  'host'?: (string);
  '_allowUnknown'?: "allowUnknown";
  '_host'?: "host";
}

export interface CheckStopRequest__Output {
  'id': (number);
  'controller': (boolean);
  'allowDowntime': (boolean);
  'allowUnknown'?: (boolean);
  'host'?: (string);
  '_allowUnknown'?: "allowUnknown";
  '_host'?: "host";
}
