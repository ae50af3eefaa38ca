// Checks that a Subscribe stream with `assignments` delivers only what it has declared to be assigned (N5).

import type { SubscribeResponse } from '../../../../src/lib/rpc/messages.ts'

type Response = Pick<SubscribeResponse, 'assignment' | 'number' | 'partition' | 'topic'>

const nameOf = ({ partition, topic }: Pick<Response, 'partition' | 'topic'>) => `${topic}-${partition}`

export class StreamAssignment {
  readonly #owned = new Set<string>()
  #revokedBy = 0
  #answered = 0
  #isLost = false

  /** Reports an ack or a discard of all responses up to `number`. */
  answered(number: number): void {
    this.#answered = Math.max(this.#answered, number)
  }

  /** Returns what is wrong with a response that is not a heartbeat. */
  check(response: Response): string | undefined {
    const { assignment, number } = response
    if (this.#isLost) return 'follows the loss of the partitions'
    if (!assignment) {
      if (!this.#owned.has(nameOf(response))) return `has records of ${nameOf(response)}, which is not assigned`
      return this.#answered < this.#revokedBy ? `follows revocation ${this.#revokedBy} before its ack` : undefined
    }
    const { assigned, lost, memberId, revoked } = assignment
    if ([assigned, revoked, lost].filter(({ length }) => length > 0).length !== 1) return 'needs exactly one list'
    if (memberId === '') return 'has no member id'
    for (const name of assigned.map(nameOf)) {
      if (this.#owned.has(name)) return `assigns ${name} again`
      this.#owned.add(name)
    }
    for (const name of revoked.map(nameOf))
      if (!this.#owned.delete(name)) return `revokes ${name}, which is not assigned`
    if (revoked.length > 0) this.#revokedBy = number
    this.#isLost = lost.length > 0
    const kept = [...this.#owned].find((name) => !lost.map(nameOf).includes(name))
    return this.#isLost && kept !== undefined ? `does not report ${kept} as lost` : undefined
  }
}
