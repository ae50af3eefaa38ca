// Gives simulated gRPC calls a share of the broker's memory budget, so that the leases of their handlers are checked.

import type { MemoryBudget } from '../../../src/lib/base/memory/memory-budget.ts'
import type { Caller, Handler } from '../../../src/lib/ports.ts'

export function withMemory(handlers: readonly Handler[], budget: MemoryBudget | undefined): readonly Handler[] {
  if (budget === undefined) return handlers
  return handlers.map((handler) => {
    const run = (input: never, caller: Caller) => {
      const memory = budget.open(caller.peer, () => {
        throw new Error(`${caller.peer} was evicted, although no simulated workload exhausts the memory budget`)
      })
      return handler.run(input, Object.assign(caller, { memory }))
    }
    return { ...handler, run } as Handler
  })
}
