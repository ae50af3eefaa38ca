// Requests metadata from one node after another until one responds. If a node is slow, the request is hedged by also
// querying the next node.

import { fault, WeirError } from '../../base/error-code.ts'
import { deferred } from '../../base/async.ts'
import type { Lifetime } from '../lifetime.ts'

export interface RoundDependencies {
  readonly lifetime: Lifetime
  /**
   * Queries one node. Resolves with undefined if it returned metadata, or with broker addresses if it is a controller.
   */
  ask(address: string): Promise<readonly string[] | undefined>
  /** The time to wait for a node before also querying the next one. A late response is still accepted. */
  readonly hedgeMs: number
}

/** Resolves when one node has returned metadata. Rejects if every node fails. */
export async function metadataRound(needs: RoundDependencies, first: readonly string[]): Promise<void> {
  const queue = [...first]
  const asked = new Set<string>()
  const taken = deferred<void>()
  const failures: unknown[] = []
  let running = 0
  let over = false
  let cancelHedge = () => {
    /* no timer yet */
  }
  const finish = (settle: () => void) => {
    over = true
    cancelHedge()
    settle()
  }
  const next = () => {
    cancelHedge()
    if (over) return
    let address = queue.shift()
    while (address !== undefined && asked.has(address)) address = queue.shift()
    if (address === undefined) {
      if (running === 0)
        finish(() => {
          taken.reject(allFailed([...asked], failures))
        })
      return
    }
    asked.add(address)
    running++
    void ask(address)
    cancelHedge = needs.lifetime.after(needs.hedgeMs, next)
  }
  const ask = async (address: string) => {
    try {
      const more = await needs.ask(address)
      running--
      if (over) return
      if (more === undefined)
        return finish(() => {
          taken.resolve()
        })
      queue.unshift(...more)
    } catch (error) {
      running--
      failures.push(error)
    }
    next()
  }
  next()
  try {
    await needs.lifetime.within(taken.promise)
  } finally {
    over = true
    cancelHedge()
  }
}

function allFailed(asked: readonly string[], failures: readonly unknown[]): Error {
  const last = failures.at(-1)
  const told = failures.find((failure) => failure instanceof WeirError)
  const name = told === undefined ? 'NETWORK_EXCEPTION' : told.name
  const reason = (told ?? last) instanceof Error ? (told ?? (last as Error)).message : 'no broker is known'
  return new WeirError(
    fault(
      name,
      `failed to fetch metadata from any node (tried ${asked.join(', ')}): ${reason}`,
      'check the `bootstrap` addresses and that the nodes are running; if they require TLS, set `tls` with a valid certificate'
    ),
    last
  )
}
