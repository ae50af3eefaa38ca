// Original file: src/proto/weir/v1/common.proto

export const Isolation = {
  READ_UNCOMMITTED: 0,
  READ_COMMITTED: 1,
} as const;

export type Isolation =
  | 'READ_UNCOMMITTED'
  | 0
  | 'READ_COMMITTED'
  | 1

export type Isolation__Output = typeof Isolation[keyof typeof Isolation]
