// Applies the memory budget to calls over HTTP/2. grpc-js reports a message only when it is complete, so this module
// reads the progress from private fields of its call object.

import type { ClientMemory } from '../base/memory/client-memory.ts'
import type { MemoryBudget } from '../base/memory/memory-budget.ts'
import { TransferMemory } from '../base/memory/transfer-memory.ts'
import { internalsOf } from './call-internals.ts'

const bySession = new WeakMap<object, ClientMemory>()

/** Pauses the call while a request waits for memory. Returns undefined if the call has already been closed. */
export function meterCall(budget: MemoryBudget, call: { getPeer(): string }): TransferMemory | undefined {
  const { decoder, stream } = internalsOf(call)
  if (stream.session === undefined) return undefined
  const admit = () => {
    const { readMessageRemaining: missing, readMessageSize: length } = decoder
    if (!memory.admit(length, missing === 0 ? 0 : length - missing)) stream.pause()
  }
  const memory = new TransferMemory(
    bySession.get(stream.session) ?? memoryOf(budget, stream.session, call.getPeer()),
    () => {
      stream.resume()
      admit()
    }
  )
  stream.on('data', admit)
  stream.on('close', () => memory.close())
  return memory
}

/** Returns the accounts of a connection, which all its calls share. */
export function memoryOf(budget: MemoryBudget, session: { destroy(): void }, peer: string): ClientMemory {
  let client = bySession.get(session)
  // Resetting one stream would not free the data that is queued on a stalled socket.
  if (client === undefined) bySession.set(session, (client = budget.open(peer, () => session.destroy())))
  return client
}
