// In-memory Raft nodes, each with a simulated disk and a state machine that records the applied entries. Nothing runs
// automatically. The caller decides which node runs, which message arrives and which node crashes.

import { assert } from '../../../../src/lib/base/assert.ts'
import { RaftNode } from '../../../../controller/raft/node.ts'
import type { LogEntry, HardState, Message, Ready, Snapshot, VoterState } from '../../../../controller/raft/types.ts'

export interface ClusterOptions {
  /** The number of initial voters. A node with a higher id joins with an empty store. */
  readonly nodes: number
  readonly electionTicks: number
  readonly heartbeatTicks: number
  readonly maxInflightMessages: number
  readonly maxAppendBytes: number
  readonly tailEntries: number
  /** If true, the stores are new and must bootstrap the cluster. By default every node starts as a voter. */
  readonly fresh?: boolean
  /** Returns a uniform integer in [0, bound) for node `id`. */
  random(id: number, bound: number): number
  /** Called with each `Ready` that a node produces. */
  took(id: number, ready: Ready): void
  /** Called with each message that a node sends. */
  sent(message: Message): void
  /** Called with each entry that a node applies. */
  applied(id: number, entry: LogEntry): void
}

export class Disk {
  hardState: HardState = { term: 0, vote: 0, commit: 0 }
  snapshot: Snapshot | undefined
  entries: LogEntry[] = []
  voterState: VoterState

  constructor(storeId: number, canVote: boolean) {
    this.voterState = { storeId, canVote, initialVoters: [] }
  }

  persist({
    hardState,
    voterState,
    snapshot,
    entries
  }: Pick<Ready, 'hardState' | 'voterState' | 'snapshot' | 'entries'>): void {
    if (snapshot !== undefined) {
      this.snapshot = snapshot
      this.entries = []
    }
    const first = entries[0]?.index
    if (first !== undefined) {
      const base = this.entries[0]?.index ?? (this.snapshot?.index ?? 0) + 1
      const last = base + this.entries.length - 1
      assert(
        first >= base && first <= last + 1,
        `entries from ${first} are not contiguous with the log ${base}..${last}`
      )
      this.entries = [...this.entries.slice(0, first - base), ...entries]
    }
    if (hardState !== undefined) this.hardState = hardState
    if (voterState !== undefined) this.voterState = voterState
  }
}

export function text(data: Uint8Array): string {
  return Buffer.from(data).toString()
}
export function bytes(data: string): Uint8Array {
  return new Uint8Array(Buffer.from(data))
}

export class Member {
  readonly id: number
  disk: Disk
  readonly #options: ClusterOptions
  /** The Raft node, or undefined while the member is down. */
  node: RaftNode | undefined
  /** The applied entries as `term:data`. Position 0 holds log index 1. A snapshot is this array encoded as JSON. */
  machine: string[] = []
  /** The reads that this node has served. Each has the read's context and the applied index at which it was served. */
  servedReads: { readonly context: number; readonly applied: number }[] = []
  #taken: Ready | undefined

  constructor(id: number, options: ClusterOptions) {
    this.id = id
    this.#options = options
    this.disk = options.fresh === true || id > options.nodes ? new Disk(10 * id, false) : new Disk(0, true)
    this.start()
  }

  get taken(): Ready | undefined {
    return this.#taken
  }

  start(): void {
    const { nodes, electionTicks, heartbeatTicks, maxInflightMessages, maxAppendBytes, tailEntries } = this.#options
    const { hardState, voterState, snapshot, entries } = this.disk
    this.machine = snapshot === undefined ? [] : restored(snapshot)
    this.node = new RaftNode({
      id: this.id,
      // A joining node lists itself too, which must not let it bootstrap or campaign.
      voters: this.id > nodes ? [this.id] : Array.from({ length: nodes }, (_, at) => at + 1),
      join: this.id > nodes,
      electionTicks,
      heartbeatTicks,
      maxInflightMessages,
      maxAppendBytes,
      tailEntries,
      random: (bound) => this.#options.random(this.id, bound),
      hardState,
      voterState,
      snapshot,
      entries: [...entries],
      applied: this.machine.length
    })
  }

  /** Stops the node and discards everything that was not persisted. */
  crash(): void {
    this.node = undefined
    this.#taken = undefined
  }

  /** Replaces the disk with an empty one that has the next store id. The member must be down. */
  wipe(): void {
    this.disk = new Disk(this.disk.voterState.storeId + 1, false)
  }

  /**
   * Takes the next Ready and sends the messages that need not wait for `persist`. Returns false if no Ready is
   * available.
   */
  take(): boolean {
    if (this.node === undefined || this.#taken !== undefined || !this.node.hasReady()) return false
    this.#taken = this.node.ready()
    this.#options.took(this.id, this.#taken)
    for (const message of this.#taken.immediate) this.#options.sent(message)
    return true
  }

  persist(): void {
    assert(this.#taken !== undefined, 'no Ready has been taken')
    this.disk.persist(this.#taken)
  }

  /**
   * Completes the current Ready after `persist`. Sends the remaining messages, applies the entries and calls `advance`.
   */
  finish(): void {
    const ready = this.#taken
    assert(ready !== undefined && this.node !== undefined, 'no Ready has been taken')
    for (const message of ready.messages) this.#options.sent(message)
    if (ready.snapshot !== undefined) this.machine = restored(ready.snapshot)
    for (const entry of ready.committed) {
      assert(entry.index === this.machine.length + 1, `${this.id} applies ${entry.index} after ${this.machine.length}`)
      this.machine.push(`${entry.term}:${text(entry.data)}`)
      this.#options.applied(this.id, entry)
    }
    for (const { context, index } of ready.reads) {
      assert(
        index <= this.machine.length,
        `read ${context} needs index ${index}, but applied is ${this.machine.length}`
      )
      this.servedReads.push({ context, applied: this.machine.length })
    }
    this.#taken = undefined
    this.node.advance(ready)
  }

  /** Takes, persists and finishes each Ready until none is left. */
  work(): void {
    while (this.take()) {
      this.persist()
      this.finish()
    }
  }

  /** Takes a snapshot of the state machine, and deletes the stored log entries that the snapshot covers. */
  compact(): void {
    const index = this.machine.length
    if (this.node === undefined || index === 0 || index <= (this.disk.snapshot?.index ?? 0)) return
    const term = Number(this.machine[index - 1]!.split(':')[0])
    const membership = this.node.membershipAt(index)
    const snapshot = { index, term, data: bytes(JSON.stringify(this.machine)), ...(membership && { membership }) }
    this.disk.snapshot = snapshot
    this.disk.entries = this.disk.entries.filter((entry) => entry.index > index)
    this.node.compact(snapshot)
  }
}

function restored(snapshot: Snapshot): string[] {
  const machine = JSON.parse(text(snapshot.data)) as string[]
  assert(machine.length === snapshot.index, 'the snapshot does not cover all entries up to its index')
  return machine
}
