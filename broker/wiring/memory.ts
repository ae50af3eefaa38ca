// Creates a broker's memory budget, and reports its use.

import { MemoryBudget } from '../../src/lib/base/memory/memory-budget.ts'
import type { TableMemory } from '../../src/lib/base/memory/table-budget.ts'
import { MEMORY_BUDGET_BYTES_MIN } from '../../src/lib/config/host-budgets.ts'
import { BROKER_KEYS, type BrokerConfig } from '../../src/lib/config/keys.ts'
import type { LiveConfig } from '../../src/lib/config/live-config.ts'
import type { Ports } from '../../src/lib/ports.ts'

const MIB = 1024 * 1024
/** A larger budget would only let stalled clients hold more. */
const DEFAULT_BYTES_MAX = 2048 * MIB
/** What the young generation and a small busy broker use. V8 also gives up once the old generation stays 80% full. */
const HEAP_RESERVED_BYTES = 64 * MIB
const TABLE_HEAP_BYTES_MIN = 4 * MIB
const LOG_INTERVAL_MS = 1_000

export interface MemoryOptions {
  /** The memory that the process may use, from which the default budget is derived. Default: unlimited. */
  readonly memoryLimitBytes?: number
  /** The limit of the JavaScript heap. Default: unlimited. */
  readonly heapLimitBytes?: number
  /** See `TableMemory.limitBytes`. */
  readonly tableLimitBytes?: TableMemory['limitBytes']
}

/** `configured` is memory.budget.bytes, and `limitBytes` is the usable memory. `processes` brokers share both. */
export function budgetBytes(configured: number, limitBytes = Infinity, processes = 1): number {
  const bytes = configured < 0 ? Math.min(limitBytes / 2 / processes, DEFAULT_BYTES_MAX) : configured / processes
  return Math.max(Math.floor(bytes), MEMORY_BUDGET_BYTES_MIN)
}

/** The tables get at most half of the heap, which leaves room for garbage, and a quarter of the usable memory. */
export function tableMemory(limitBytes = 0, heapLimitBytes = Infinity, processes = 1): TableMemory {
  return {
    heapBytes: Math.max((heapLimitBytes - HEAP_RESERVED_BYTES) / 2, TABLE_HEAP_BYTES_MIN),
    machineBytes: limitBytes / 4 / processes
  }
}

/** A cache size that the operator chose takes precedence over a budget that was only derived. */
export function tailCacheBytes(
  config: Pick<BrokerConfig, 'log.tail.cache.bytes' | 'memory.budget.bytes'>,
  budget: MemoryBudget,
  processes = 1
): number {
  const bytes = Math.floor(config['log.tail.cache.bytes'] / processes)
  const isChosen = config['log.tail.cache.bytes'] !== BROKER_KEYS['log.tail.cache.bytes'].default
  return isChosen && config['memory.budget.bytes'] < 0 ? bytes : Math.min(bytes, budget.shareOf('tailCache'))
}

export function createMemoryBudget(
  { processes, values: config }: LiveConfig<typeof BROKER_KEYS>,
  { clock, logger, metrics, timers }: Ports,
  { heapLimitBytes, memoryLimitBytes, tableLimitBytes }: MemoryOptions
): MemoryBudget {
  const bytes = budgetBytes(config['memory.budget.bytes'], memoryLimitBytes, processes)
  const hasBucket = config['remote.storage.url'] !== ''
  const forTables = { ...tableMemory(memoryLimitBytes, heapLimitBytes, processes), limitBytes: tableLimitBytes }
  let loggedMs = -Infinity
  const onEvicted = (peer: string) => {
    metrics.count('weir_memory_evictions_total')
    if (clock.monotonicMs() - loggedMs < LOG_INTERVAL_MS) return
    loggedMs = clock.monotonicMs()
    logger.warn('memory.budget.bytes is exhausted, closing a stalled connection', { peer, budgetBytes: bytes })
  }
  const budget = new MemoryBudget({ clock, timers }, bytes, onEvicted, hasBucket, forTables)
  metrics.onScrape((samples) => {
    for (const [pool, { limitBytes, usedBytes, waitingCount }] of Object.entries(budget.pools)) {
      samples.add('weir_memory_limit_bytes', limitBytes, { pool })
      samples.add('weir_memory_used_bytes', usedBytes, { pool })
      samples.add('weir_memory_waiting', waitingCount, { pool })
    }
    for (const [cache, size] of budget.caches.sizes) {
      samples.add('weir_cache_limit_bytes', size.bytesMax, { cache })
      samples.add('weir_cache_used_bytes', size.bytes, { cache })
    }
    for (const { table, ...usage } of budget.tables.usage) {
      samples.add('weir_table_entries', usage.entries, { table })
      samples.add('weir_table_used_bytes', usage.bytes, { table })
      samples.add('weir_table_limit_bytes', usage.limitBytes, { table })
      samples.add('weir_table_limit_ratio', usage.ratio, { table })
      samples.add('weir_table_evictions_total', usage.evictions, { table })
      samples.add('weir_table_rejections_total', usage.rejections, { table })
    }
  })
  return budget
}
