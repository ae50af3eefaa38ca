// Original file: src/proto/weir/v1/admin.proto

export const ConfigScope = {
  TOPIC: 0,
  BROKER: 1,
  GROUP: 2,
} as const;

export type ConfigScope =
  | 'TOPIC'
  | 0
  | 'BROKER'
  | 1
  | 'GROUP'
  | 2

export type ConfigScope__Output = typeof ConfigScope[keyof typeof ConfigScope]
