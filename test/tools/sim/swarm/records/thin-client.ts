// What publishers and subscribers share: a load balancer that picks any broker, and the statuses that a seed allows.

import { status } from '@grpc/grpc-js'

import { WeirError, type ErrorName } from '../../../../../src/lib/base/error-code.ts'
import { NetworkError, type Peer, type Random } from '../../../../../src/lib/ports.ts'
import { recordsStatusCode } from '../../../../../src/lib/rpc/grpc-status.ts'
import { ProcessLifetime } from '../../process-lifetime.ts'
import { pick } from '../swarm-plan.ts'
import type { Swarm } from '../swarm.ts'

export class ThinClient {
  readonly swarm: Swarm
  readonly name: string
  readonly random: Random
  readonly #brokers: readonly Peer[]

  constructor(swarm: Swarm, name: string) {
    this.swarm = swarm
    this.name = name
    this.random = swarm.plan.script.randomFor(name)
    const network = swarm.cluster.network.port(name, new ProcessLifetime(name))
    this.#brokers = swarm.cluster.brokers.map(({ address }) => network.dial(address))
  }

  pickBroker(): Peer {
    return pick(this.random, this.#brokers)
  }

  /** Returns true once in `times` on average, and never after the faults. */
  isOnceIn(times: number): boolean {
    return this.swarm.isRunning && this.random.below(times) === 0
  }

  trace(what: string): void {
    this.swarm.plan.script.trace(`${this.name} -`, what)
  }

  /**
   * Checks that a failure is retriable, or has a cause in the seed or in what the client did (N4). Returns the name of
   * the error, or undefined if it is retriable.
   */
  checkFailure(failure: unknown, hasCause: (error: WeirError) => boolean): ErrorName | undefined {
    const { swarm } = this
    const error = failure instanceof NetworkError && failure.cause instanceof WeirError ? failure.cause : failure
    swarm.note(error)
    this.trace(String(error))
    if (!(error instanceof WeirError)) return undefined
    const code = recordsStatusCode(error.fault())
    if (code === status.UNAVAILABLE) return undefined
    const isExplained =
      (code === status.NOT_FOUND && swarm.recorder.logs.some(({ deletions }) => deletions > 0)) ||
      (code === status.PERMISSION_DENIED && swarm.has('ACLs')) ||
      (code === status.DATA_LOSS && swarm.has('disk faults')) ||
      (error.message.includes('feature level') && swarm.has('finalized upgrade')) ||
      hasCause(error)
    if (!isExplained) swarm.fail(`N4: a valid call fails with ${status[code]}: ${String(error)} (${this.name})`)
    return error.name
  }
}
