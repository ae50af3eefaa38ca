// A bounded pool of SDK connections, with one for each pair of user and client address.

import { noop } from '../../../lib/base/async.ts'
import type { DelegatedUser } from '../../../lib/base/delegation.ts'
import type { Weir } from '../../../client/types.ts'
import type { Timer, Timers } from '../../../lib/ports.ts'
import type { UserConnector } from './user-connector.ts'

export const CONNECTIONS_MAX = 64
/** A connection is replaced at this age, because it keeps refreshing the metadata of every topic that it has used. */
export const AGE_MAX_MS = 600_000

interface PooledConnection {
  readonly weir: Promise<Weir>
  readonly timer: Timer
  requests: number
}

export class ClusterConnections {
  readonly #timers: Timers
  readonly #connect: UserConnector
  /** Least recently used first. A connection that has been removed stays open until its requests have finished. */
  readonly #pool = new Map<string, PooledConnection>()

  constructor({ timers }: { readonly timers: Timers }, connect: UserConnector) {
    this.#timers = timers
    this.#connect = connect
  }

  /** Returns a connection that stays open at least until `finished` is aborted. */
  use(user: DelegatedUser | undefined, finished: AbortSignal): Promise<Weir> {
    finished.throwIfAborted()
    const key = JSON.stringify([user?.name, user?.host])
    const connection = this.#pool.get(key) ?? this.#open(key, user)
    this.#pool.delete(key)
    this.#pool.set(key, connection)
    connection.requests++
    const release = () => {
      connection.requests--
      if (this.#pool.get(key) !== connection) closeIfUnused(connection)
    }
    finished.addEventListener('abort', release, { once: true })
    return connection.weir
  }

  #open(key: string, user: DelegatedUser | undefined): PooledConnection {
    const weir = this.#connect(user)
    const [oldest] = this.#pool.keys()
    if (oldest !== undefined && this.#pool.size >= CONNECTIONS_MAX) this.#remove(oldest)
    const timer = this.#timers.after(AGE_MAX_MS, () => {
      this.#remove(key)
    })
    return { weir, timer, requests: 0 }
  }

  #remove(key: string): void {
    const connection = this.#pool.get(key)
    if (connection === undefined) return
    this.#pool.delete(key)
    this.#timers.cancel(connection.timer)
    closeIfUnused(connection)
  }
}

function closeIfUnused({ requests, weir }: PooledConnection): void {
  if (requests === 0) weir.then((connection) => connection.close()).catch(noop)
}
