// Original file: proto/weir/v1/internal/raft.proto


export interface RaftReceipt {
}

export interface RaftReceipt__Output {
}
