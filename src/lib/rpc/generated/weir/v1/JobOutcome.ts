// Original file: src/proto/weir/v1/queues.proto

export const JobOutcome = {
  OUTCOME_UNSPECIFIED: 0,
  ACCEPT: 1,
  RETRY: 2,
  REJECT: 3,
  RETURN: 4,
} as const;

export type JobOutcome =
  | 'OUTCOME_UNSPECIFIED'
  | 0
  | 'ACCEPT'
  | 1
  | 'RETRY'
  | 2
  | 'REJECT'
  | 3
  | 'RETURN'
  | 4

export type JobOutcome__Output = typeof JobOutcome[keyof typeof JobOutcome]
