// Original file: src/proto/weir/v1/internal/raft.proto


export interface RaftReceipt {
}

export interface RaftReceipt__Output {
}
