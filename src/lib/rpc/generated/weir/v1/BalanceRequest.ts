// Original file: src/proto/weir/v1/admin.proto


export interface BalanceRequest {
}

export interface BalanceRequest__Output {
}
