// The server-side assignors of the consumer protocol (KIP-848), keyed by the names that Kafka uses.

import type { Assignor } from './assignor.ts'
import { assignRanges } from './range-assignor.ts'
import { assignUniformly } from './uniform-assignor.ts'

export const DEFAULT_ASSIGNOR = 'uniform'
export const ASSIGNORS: ReadonlyMap<string, Assignor> = new Map([
  [DEFAULT_ASSIGNOR, assignUniformly],
  ['range', assignRanges]
])
