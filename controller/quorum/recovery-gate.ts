// Prevents the controllers of a recovered quorum from communicating with those of the previous quorum. See
// quorum-recovery.ts for the definition of a recovery epoch.

import type { Logger } from '../../src/lib/ports.ts'
import type { RaftHello } from '../../src/lib/rpc/messages.ts'
import type { Message, RaftStatus } from '../raft/types.ts'
import type { RaftStore } from '../store/raft-store.ts'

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

  /**
   * Returns the reason for rejecting the sender of `hello`, or undefined to accept the sender. If the sender has a
   * newer recovery epoch and the local store is empty, this controller adopts that epoch.
   */
  admit({ from, recoveryEpoch = 0, canVote }: RaftHello): string | undefined {
    if (recoveryEpoch === this.epoch) return undefined
    if (recoveryEpoch < this.epoch) {
      return `the connecting controller has a recovery epoch below ${this.epoch}; restart it with an empty data.dir`
    }
    const own = this.#deps.status()
    if (!own.canVote && own.last === 0) {
      this.#deps.logger.info('joining recovered quorum', { recoveryEpoch, from })
      this.#deps.store.joinRecovery(recoveryEpoch).catch((error: unknown) => {
        this.#deps.die('failed to persist the recovery epoch', error)
      })
      return undefined
    }
    const reason = `this data.dir predates the quorum recovery (controller ${from} has recovery epoch ${recoveryEpoch})`
    // If the peer is a voter, this controller's store is obsolete, because the quorum was recovered without it. This
    // controller must then exit, or two stale controllers could elect a second leader. A non-voting peer is no reason
    // to exit, because an operator may have run `weir quorum recover` on it by mistake while the old quorum still
    // works.
    if (canVote === true) this.#deps.die(`${reason}; start this controller with an empty data.dir`)
    return reason
  }

  /**
   * Returns false for a vote request from a controller that has not yet received the recovered metadata. Otherwise the
   * controllers that restarted empty, which form a majority, could elect a leader that has no metadata.
   */
  passes({ kind, logTerm }: Message): boolean {
    return (kind !== 'pre-vote' && kind !== 'vote') || logTerm >= this.epoch
  }
}
