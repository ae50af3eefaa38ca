// A model of Raft voters that follows the paper and is independent of the production code. It generates histories for
// testing both Raft checkers. Its methods preserve all invariants, and tests violate them by modifying fields directly.

import {
  plainMessage,
  type LogEntry,
  type HardState,
  type Membership,
  type Message,
  type Snapshot
} from '../../../../controller/raft/types.ts'
import { encodeEntry, encodeState, entryKey, STATE_KEY } from '../../../../controller/store/log-codec.ts'
import { EMPTY_IMAGE, type MetadataImage } from '../../../../src/lib/metadata/image.ts'
import type { RaftEnvelope } from '../../../../src/lib/rpc/messages.ts'
import { Coverage } from '../coverage.ts'
import {
  dataOf,
  RaftOracle,
  type AppliedState,
  type PersistedState,
  type ObservedVoter
} from '../../raft-sim/raft-oracle.ts'
import { MetadataImages } from './metadata-images.ts'
import { RaftSafety } from './raft-safety.ts'
import type { ControllerNode, ObservedCluster } from './observed-cluster.ts'

interface ModelUpdate {
  readonly hardState?: HardState
  readonly entries?: readonly LogEntry[]
  readonly snapshot?: Snapshot
}

const MAJORITY = 2
/** The model never changes its membership, so the oracle reads only the index. */
const INITIAL_MEMBERSHIP = { index: 0, origin: 0, members: [] }

export class ModelVoter implements ControllerNode, ObservedVoter {
  readonly id: number
  readonly name: string
  readonly dir: string
  readonly wipedStores: readonly PersistedState[] = []
  readonly persisted: PersistedState
  startCount = 1
  status = { term: 0, role: 'follower', commit: 0, applied: 0, membership: INITIAL_MEMBERSHIP }
  seen = { commit: 0, applied: 0 }
  failed = false
  hardState: HardState = { term: 0, vote: 0, commit: 0 }
  log: LogEntry[] = []
  machine: AppliedState = { index: 0, hash: 0 }
  image: MetadataImage = EMPTY_IMAGE
  membership: Membership
  readonly #live = new Map<string, Uint8Array>()
  #durable: ReadonlyMap<string, Uint8Array> = new Map()
  readonly wasWiped = false
  readonly stores: ControllerNode['stores'] = {
    peek: (_path, key) => this.#live.get(String(key)),
    peekDurable: (_path, key) => this.#durable.get(String(key))
  }

  constructor(id: number, membership: Membership) {
    this.id = id
    this.membership = membership
    this.name = `c${id}`
    this.dir = `/${this.name}`
    const voterState = { storeId: id, canVote: true, initialVoters: [] }
    this.persisted = { term: 0, vote: 0, voterState, terms: [], values: [] }
    this.store([])
    this.sync()
  }

  get controller(): NonNullable<ControllerNode['controller']> {
    return { controller: { image: this.image }, driver: { raft: { ...this.status, membership: this.membership } } }
  }

  get last(): { readonly index: number; readonly term: number } {
    return this.log.at(-1) ?? { index: 0, term: 0 }
  }
  durableState(): Uint8Array | undefined {
    return this.#durable.get(String(STATE_KEY))
  }

  /** Writes entries to the store without syncing them. */
  store(entries: readonly LogEntry[]): void {
    if (entries.length > 0) this.log = [...this.log.slice(0, entries[0]!.index - 1), ...entries]
    for (const entry of entries) {
      const previousTerm = this.log[entry.index - 2]?.term ?? 0
      this.#live.set(String(entryKey(entry.index)), encodeEntry({ entry, previousTerm }))
    }
    this.#live.set(
      String(STATE_KEY),
      encodeState({
        sequence: 1,
        hardState: this.hardState,
        voterState: { canVote: true, initialVoters: [] },
        firstIndex: 1,
        lastIndex: this.last.index,
        lastTerm: this.last.term,
        snapshot: { index: 0, term: 0 }
      })
    )
  }

  sync(): void {
    this.#durable = new Map(this.#live)
  }
}

export class ModelRaft implements ObservedCluster {
  /** The violations that the cluster checkers have reported. Violations that `RaftOracle` finds are thrown instead. */
  readonly violations: string[] = []
  readonly world: ObservedCluster['world'] = {
    coverage: new Coverage(),
    fail: (checker, what) => {
      this.violations.push(`${checker}: ${what}`)
    }
  }
  readonly controllers: readonly ModelVoter[]
  readonly brokers: ObservedCluster['brokers'] = []
  readonly image = undefined
  readonly safety: RaftSafety
  readonly images: MetadataImages
  readonly oracle: RaftOracle
  #written = 0

  constructor(voters = 3) {
    const members = Array.from({ length: voters }, (_unset, at) => ({ id: at + 1, address: '', voter: true }))
    this.controllers = members.map(({ id }) => new ModelVoter(id, { index: 0, origin: 0, members }))
    this.safety = new RaftSafety(this)
    this.images = new MetadataImages(this)
    this.oracle = new RaftOracle(
      this.controllers,
      this.controllers.map(({ id }) => id)
    )
  }

  check(voter: ModelVoter): void {
    this.safety.check(voter)
    this.images.check(voter, voter.image)
    this.oracle.check(voter)
  }

  save(voter: ModelVoter, { hardState, entries = [], snapshot }: ModelUpdate): void {
    const change = { hardState, entries, snapshot }
    this.oracle.beforeSave(voter, change)
    if (hardState !== undefined) voter.hardState = hardState
    voter.store(entries)
    voter.sync()
    this.oracle.afterSave(voter, change)
  }

  send(from: ModelVoter, message: Message): void {
    this.safety.checkSent(from, { messages: [message] } as unknown as RaftEnvelope)
    this.oracle.checkSent(from, message)
  }

  /** Makes the voter a follower in `term` and persists `vote`. */
  follow(voter: ModelVoter, term: number, vote: number): void {
    if (term > voter.hardState.term || vote !== voter.hardState.vote) {
      this.save(voter, { hardState: { term, vote, commit: voter.status.commit } })
    }
    voter.status = { ...voter.status, term, role: 'follower' }
    this.check(voter)
  }

  /** Requests votes from `others`. Returns true if the candidate wins a majority and becomes leader. */
  campaign(candidate: ModelVoter, others: readonly ModelVoter[]): boolean {
    const term = candidate.hardState.term + 1
    this.follow(candidate, term, candidate.id)
    let votes = 1
    for (const voter of others) {
      this.send(candidate, plainMessage('vote', candidate.id, voter.id, term))
      const { hardState, last } = voter
      const isBehind =
        last.term > candidate.last.term || (last.term === candidate.last.term && last.index > candidate.last.index)
      if (hardState.term >= term) continue
      this.follow(voter, term, isBehind ? 0 : candidate.id)
      if (isBehind) continue
      this.send(voter, plainMessage('vote-reply', voter.id, candidate.id, term))
      votes++
    }
    if (votes < MAJORITY) return false
    candidate.status = { ...candidate.status, role: 'leader' }
    this.append(candidate)
    return true
  }

  append(leader: ModelVoter): void {
    const { index } = leader.last
    this.save(leader, { entries: [{ index: index + 1, term: leader.status.term, data: dataOf(++this.#written, 3) }] })
    this.check(leader)
  }

  /** Appends up to `count` of the leader's entries on a follower, which then acknowledges them. */
  replicate(leader: ModelVoter, follower: ModelVoter, count: number): boolean {
    const { term, commit } = leader.status
    if (follower.hardState.term > term) return false
    if (follower.hardState.term < term) this.follow(follower, term, 0)
    let same = 0
    while (same < follower.log.length && leader.log[same]?.term === follower.log[same]!.term) same++
    const entries = leader.log.slice(same, same + count)
    if (entries.length > 0) this.save(follower, { entries })
    const index = same + entries.length
    this.send(follower, plainMessage('append-reply', follower.id, leader.id, term, { index }))
    follower.status = { ...follower.status, commit: Math.max(follower.status.commit, Math.min(commit, index)) }
    this.check(follower)
    return true
  }

  /** Commits the entries of the leader's current term that are stored on a majority. */
  commit(leader: ModelVoter): boolean {
    const { term, commit } = leader.status
    const holders = (index: number) => this.controllers.filter(({ log }) => log[index - 1]?.term === term).length
    const reached = leader.log.findLast(({ index }) => index > commit && holders(index) >= MAJORITY)
    if (reached === undefined) return false
    leader.status = { ...leader.status, commit: reached.index }
    this.check(leader)
    return true
  }

  apply(voter: ModelVoter): void {
    const { log, status } = voter
    for (const entry of log.slice(status.applied, status.commit)) {
      voter.machine = this.oracle.applied(voter.id, voter.machine, entry)
    }
    voter.status = { ...status, applied: status.commit }
    const { index, hash } = voter.machine
    voter.image = { ...EMPTY_IMAGE, offset: index, nextProducerId: hash >>> 0 }
    this.check(voter)
  }

  /** Restarts a voter from its disk. */
  restart(voter: ModelVoter): void {
    const { hardState, log, persisted } = voter
    const { voterState } = persisted
    this.oracle.checkOpened(voter, { hardState, voterState, snapshot: undefined, entries: log }, undefined)
    voter.startCount++
    voter.status = { ...voter.status, term: hardState.term, role: 'follower', commit: 0, applied: 0 }
    voter.seen = { commit: 0, applied: 0 }
    voter.machine = { index: 0, hash: 0 }
    voter.image = EMPTY_IMAGE
    this.check(voter)
  }
}
