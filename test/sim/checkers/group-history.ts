// Checks what a consumer group tells its members: the generation, who owns which partition, and what is committed.
// Members must commit rising offsets, and each partition must belong to the group alone.

export type BrokenGroupPromise =
  /** Two members own a partition in one generation. */
  | 'two-owners'
  /** A member joined an older generation than the one in force when it asked. */
  | 'old-generation'
  /** The commit of a member was accepted although a newer generation had begun, or another member had the partition. */
  | 'stale-commit'
  /** A member got a partition whose owner had not given it up. */
  | 'early-handover'
  /** An acknowledged commit is gone. */
  | 'lost-commit'
  /** An offset that nobody has committed. */
  | 'phantom-commit'

/** Partition, as `topic-0`, to offset; -1 = nothing is committed. */
export type CommittedOffsets = ReadonlyMap<string, number>

/** When a member asked, and when it got the partition, in the order of events. */
interface Handover {
  readonly sentAt: number
  readonly gotAt: number
}

export class GroupHistory {
  readonly #blame: (promise: BrokenGroupPromise, what: string) => void
  #generation = 0
  readonly #owners = new Map<string, string>()
  /** In the new protocol: member to partition to when it got it. */
  readonly #holdings = new Map<string, Map<string, Handover>>()
  #events = 0
  readonly #acknowledged = new Map<string, number>()
  readonly #attempted = new Map<string, number>()

  constructor(blame: (promise: BrokenGroupPromise, what: string) => void) {
    this.#blame = blame
  }

  /** The newest generation of which a member has got its partitions; 0 = none. */
  get generation(): number {
    return this.#generation
  }
  get acknowledged(): CommittedOffsets {
    return this.#acknowledged
  }

  /** A member asks to join. Call the result with the generation that it joined. */
  joining(member: string): (generation: number) => void {
    const before = this.#generation
    return (generation) => {
      if (generation >= before) return
      this.#blame('old-generation', `${member} joined generation ${generation} when ${before} was in force`)
    }
  }

  assigned(member: string, generation: number, partitions: readonly string[]): void {
    this.#generation = Math.max(this.#generation, generation)
    for (const partition of partitions) {
      const share = `${partition} in generation ${generation}`
      const owner = this.#owners.get(share)
      if (owner === undefined) this.#owners.set(share, member)
      else if (owner !== member) this.#blame('two-owners', `${owner} and ${member} both own ${share}`)
    }
  }

  /**
   * A member of the new protocol sends a heartbeat, with what it owns. Call the result with what it owns after the
   * answer; until its next heartbeat it may still use what was taken away.
   */
  heartbeating(member: string, owned: readonly string[]): (assigned: readonly string[]) => void {
    const sentAt = ++this.#events
    const held = this.#holdings.get(member) ?? new Map<string, Handover>()
    this.#holdings.set(member, held)
    for (const partition of held.keys()) if (!owned.includes(partition)) held.delete(partition)
    return (assigned) => {
      for (const partition of owned) this.#checkOwner('early-handover', member, partition, sentAt)
      const gotAt = ++this.#events
      for (const partition of assigned) if (!held.has(partition)) held.set(partition, { sentAt, gotAt })
    }
  }

  /** The member has left, or knows that it is no longer in the group. */
  left(member: string): void {
    this.#holdings.delete(member)
  }

  /** A request that `member` sent at `sentAt` as the owner of `partition` was accepted. */
  #checkOwner(promise: BrokenGroupPromise, member: string, partition: string, sentAt: number): void {
    const since = this.#holdings.get(member)?.get(partition)
    if (since === undefined) return
    for (const [other, held] of this.#holdings) {
      const handover = held.get(partition)
      if (other === member || handover === undefined) continue
      if (handover.sentAt > since.gotAt && handover.gotAt < sentAt) {
        this.#blame(promise, `${other} got ${partition}, and ${member} is still accepted as its owner`)
      }
    }
  }

  /** A member asks to commit, without a generation in the new protocol. Call the result when that is acknowledged. */
  committing(member: string, generation: number | undefined, offsets: CommittedOffsets): () => void {
    const inForce = this.#generation
    const sentAt = ++this.#events
    for (const [partition, offset] of offsets) raise(this.#attempted, partition, offset)
    return () => {
      for (const partition of offsets.keys()) this.#checkOwner('stale-commit', member, partition, sentAt)
      if (generation !== undefined && generation < inForce) {
        this.#blame('stale-commit', `${member} committed in generation ${generation} when ${inForce} was in force`)
      }
      for (const [partition, offset] of offsets) raise(this.#acknowledged, partition, offset)
    }
  }

  /** Somebody asks for committed offsets. Call the result with the answer. */
  fetching(member: string): (offsets: CommittedOffsets) => void {
    const acknowledged = new Map(this.#acknowledged)
    return (offsets) => {
      for (const [partition, offset] of offsets) {
        const least = acknowledged.get(partition) ?? -1
        const most = this.#attempted.get(partition) ?? -1
        if (offset < least) {
          this.#blame('lost-commit', `${member} is told ${offset} for ${partition}, ${least} was acknowledged`)
        } else if (offset > most) {
          this.#blame('phantom-commit', `${member} is told ${offset} for ${partition}, nobody committed past ${most}`)
        }
      }
    }
  }
}

function raise(offsets: Map<string, number>, partition: string, offset: number): void {
  offsets.set(partition, Math.max(offsets.get(partition) ?? -1, offset))
}
