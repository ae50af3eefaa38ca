// Original file: src/proto/weir/v1/node.proto


export interface DescribeNodeRequest {
  'checkAddOns'?: (boolean);
  '_checkAddOns'?: "checkAddOns";
}

export interface DescribeNodeRequest__Output {
  'checkAddOns'?: (boolean);
  '_checkAddOns'?: "checkAddOns";
}
