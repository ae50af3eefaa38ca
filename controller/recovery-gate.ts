// Keeps the controllers of a recovered quorum apart from those of the quorum before it. quorum-recovery.ts says what a
// recovery epoch is.

import type { Logger } from '../src/ports.ts'
import type { RaftHello } from '../src/rpc/messages.ts'
import type { Message, RaftStatus } from './raft/types.ts'
import type { RaftStore } from './store/raft-store.ts'

export interface RecoveryGateDependencies {
  readonly store: Pick<RaftStore, 'recoveryEpoch' | 'joinRecovery'>
  readonly logger: Logger
  status(): Pick<RaftStatus, 'canVote' | 'last'>
  die(reason: string, cause?: unknown): void
}

export class RecoveryGate {
  readonly #deps: RecoveryGateDependencies

  constructor(deps: RecoveryGateDependencies) {
    this.#deps = deps
  }

  get epoch(): number {
    return this.#deps.store.recoveryEpoch
  }
  get canVote(): boolean {
    return this.#deps.status().canVote
  }

  /** Why the sender of `hello` is refused; undefined when it is not. An empty store joins a later recovery. */
  admit({ from, recoveryEpoch = 0, canVote }: RaftHello): string | undefined {
    if (recoveryEpoch === this.epoch) return undefined
    if (recoveryEpoch < this.epoch) {
      return `it has not joined recovery ${this.epoch} of the quorum, which it does only with an empty data.dir`
    }
    const own = this.#deps.status()
    if (!own.canVote && own.last === 0) {
      this.#deps.logger.info('joins a recovered quorum', { recoveryEpoch, from })
      this.#deps.store.joinRecovery(recoveryEpoch).catch((error: unknown) => {
        this.#deps.die('the recovery epoch could not be written', error)
      })
      return undefined
    }
    const reason = `controller ${from} is of recovery ${recoveryEpoch} of the quorum, and this data.dir is from before`
    // A voter proves that an empty store has taken this one's place. Two such old stores could elect a second leader.
    // A seed that waits proves nothing: it may have been recovered by mistake, beside a quorum that works.
    if (canVote === true) this.#deps.die(`${reason}: start this controller with an empty data.dir`)
    return reason
  }

  /** False for the campaign of a store that lacks the seed's snapshot: the empty stores alone are a majority. */
  passes({ kind, logTerm }: Message): boolean {
    return (kind !== 'pre-vote' && kind !== 'vote') || logTerm >= this.epoch
  }
}
