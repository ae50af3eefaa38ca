// Original file: proto/admin.proto


export interface BalanceRequest {
}

export interface BalanceRequest__Output {
}
