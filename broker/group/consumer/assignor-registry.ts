// The assignors of the new protocol, by Kafka's names.

import type { Assignor } from './assignor.ts'
import { assignRanges } from './range-assignor.ts'
import { assignUniformly } from './uniform-assignor.ts'

export const DEFAULT_ASSIGNOR = 'uniform'
export const ASSIGNORS: ReadonlyMap<string, Assignor> = new Map([
  [DEFAULT_ASSIGNOR, assignUniformly],
  ['range', assignRanges]
])
