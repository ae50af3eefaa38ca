// Simulates a Raft cluster for one seed. Each step picks random events (messages, timer ticks, I/O, proposals, faults,
// membership changes), and the oracle checks the Raft invariants after each. At the end the faults stop and all members
// must converge.

import { assert } from '../../../src/lib/base/assert.ts'
import { seededRandom, type SeededRandom } from '../../../src/lib/base/seeded-random.ts'
import type { Message } from '../../../controller/raft/types.ts'
import { describe as rendered } from '../../support/raft-text.ts'
import { dataOf, RaftOracle } from './raft-oracle.ts'
import { drawFaultProfile, type FaultProfile } from './fault-profile.ts'
import { learnersIn, membersIn } from './membership-model.ts'
import { RaftOperator } from './raft-operator.ts'
import { SimVoter, type VoterSettings } from './raft-voter.ts'

/** The default number of steps per run. */
export const STEPS = 200
const SETTLE_ROUNDS = 1_500
const TRACE_LINES = 400

export interface RaftRun {
  readonly seed: number
  /** The number of occurrences of each kind of event. */
  readonly coverage: Map<string, number>
  readonly failure: Error | undefined
  /** The last events, if the run was traced. */
  readonly trace: readonly string[]
}

export class RaftWorld {
  readonly #random: SeededRandom
  readonly #profile: FaultProfile
  readonly #steps: number
  readonly #oracle: RaftOracle
  readonly #operator: RaftOperator
  /** The initial voters, followed by the spare nodes. */
  readonly #nodes: readonly SimVoter[]
  readonly #coverage = new Map<string, number>()
  readonly #trace: string[] | undefined
  #inFlight: Message[] = []
  /** Delayed messages, which are delivered in a later step. */
  readonly #delayed: Message[] = []
  /** The node to wipe at the end of this step, right after it has sent a vote or an acknowledgment. */
  #toWipe: SimVoter | undefined
  #toRollBack: SimVoter | undefined
  /** While true, no message is lost or delayed and no store is wiped. */
  #noFaults = true
  /** The one-way links that drop all messages, each encoded as `from * 8 + to`. */
  readonly #cut = new Set<number>()
  /** The functions that restore an older copy of LevelDB, keyed by node id. */
  readonly #levelDbCopies = new Map<number, () => void>()
  /** The functions that restore an older copy of a whole disk, oldest first. */
  readonly #diskCopies: { readonly node: SimVoter; readonly restore: () => void }[] = []
  #values = 0
  #failure: Error | undefined

  constructor(seed: number, traced: boolean, steps = STEPS) {
    this.#steps = steps
    this.#random = seededRandom(seed)
    this.#profile = drawFaultProfile(this.#random)
    this.#trace = traced ? [] : undefined
    const voters = Array.from({ length: this.#profile.voters }, (_unset, at) => at + 1)
    const { below } = { below: (bound: number) => this.#random.below(bound) }
    const settings: VoterSettings = {
      voters,
      electionMs: 4 + below(5),
      recoveryMs: this.#profile.recoveryMs,
      snapshotEntries: [3, 8, 1e6][below(3)]!,
      tuning: { maxInflightMessages: 1 + below(4), maxAppendBytes: 1 + below(3) * 60, tailEntries: below(6) }
    }
    const spares = Array.from({ length: this.#profile.spares }, (_unset, at) => voters.length + at + 1)
    this.#nodes = [...voters, ...spares].map(
      (id) =>
        new SimVoter(id, {
          settings,
          random: this.#random.fork(`node ${id}`),
          oracle: () => this.#oracle,
          joins: () => this.#joins(id),
          sent: (message) => {
            this.#send(message)
          },
          cover: (event) => {
            this.#cover(event)
          },
          fail: (error) => {
            this.#failure ??= error instanceof Error ? error : new Error(String(error))
          }
        })
    )
    this.#oracle = new RaftOracle(this.#nodes, voters)
    this.#operator = new RaftOperator({
      nodes: this.#nodes,
      oracle: this.#oracle,
      random: this.#random.fork('operator'),
      cover: (event) => {
        this.#cover(event)
      },
      note: (line) => {
        this.#note(line)
      }
    })
  }

  async run(): Promise<Pick<RaftRun, 'coverage' | 'failure' | 'trace'>> {
    try {
      for (const node of this.#nodes) await this.#startQuickly(node)
      this.#copyDisks(100)
      // One run in six injects faults during the bootstrap. The other runs wait until it has finished.
      if (this.#random.below(6) > 0) await this.#rounds(() => this.#members().every(({ trusted }) => trusted))
      this.#noFaults = false
      for (let step = 0; step < this.#steps; step++) await this.#step()
      await this.#recover()
    } catch (error) {
      this.#failure ??= error as Error
    }
    if (this.#failure !== undefined && this.#oracle.exemption !== undefined) {
      this.#cover(this.#oracle.exemption)
      this.#failure = undefined
    }
    this.#coverage.set('leaders', this.#oracle.leaders)
    this.#coverage.set('committed', this.#oracle.committed)
    return { coverage: this.#coverage, failure: this.#failure, trace: this.#trace ?? [] }
  }

  // ---- events -----------------------------------------------------------------------------------------------

  async #step(): Promise<void> {
    const { profile, random } = { profile: this.#profile, random: this.#random }
    this.#copyDisks(10)
    const elections = this.#oracle.leaders
    for (let left = random.below(9); left > 0; left--) this.#deliver()
    if (this.#oracle.leaders > elections && this.#chance(profile.splitsAfterElection)) this.#splitAroundLeader()
    if (this.#delayed.length > 0 && this.#chance(8)) {
      this.#post(this.#delayed.splice(random.below(this.#delayed.length), 1)[0]!)
    }
    for (const node of this.#nodes) if (this.#chance(profile.ticks)) node.tick()
    if (this.#chance(profile.proposals)) this.#propose(this.#someLeader())
    // Ask at every step while a change is uncommitted, because a competing change is the most dangerous kind.
    if (this.#oracle.possibleMemberships.length > 1 || this.#chance(profile.changes)) {
      for (const leader of this.#leaders()) this.#operator.changeSomething(leader)
    }
    // Read more often during a network partition, because an isolated leader could serve a stale read.
    if (this.#chance(this.#cut.size > 0 ? 15 : 5)) for (const node of this.#leaders()) node.read()
    // A node that has just been started must reach its first I/O before a crash, or it would keep running afterward.
    if (this.#nodes.some((node) => node.state === 'opening' && node.pendingIo === 0)) await this.#flush()
    await this.#injectFault(random.below(1000))
    const busy = new Set<SimVoter>()
    for (const node of this.#nodes) {
      if (node.pendingCallbacks > 0 && this.#chance(85)) {
        node.runCallbacks()
        busy.add(node)
      }
      if (node.pendingIo > 0 && this.#chance(profile.io)) {
        node.completeIo(random.below(2))
        busy.add(node)
      }
    }
    if (busy.size > 0) await this.#flush()
    for (const node of busy) this.#oracle.check(node)
    if (this.#toWipe !== undefined) await this.#wipeAfterAck(this.#toWipe)
    if (this.#toRollBack !== undefined) await this.#rollBack(this.#toRollBack)
  }

  async #injectFault(drawn: number): Promise<void> {
    const { crashes, partitions, wipes, diskFaults, transfers, linkReports, leaderIsolations } = this.#profile
    let edge = 0
    const within = (width: number) => {
      edge += width
      return drawn < edge && drawn >= edge - width
    }
    if (within(crashes))
      this.#someNode((node) => {
        this.#crash(node)
      })
    else if (within(crashes * 3)) await this.#restartSome()
    else if (within(2 * partitions)) this.#partition()
    else if (within(wipes)) this.#loseStore()
    else if (within(diskFaults))
      this.#someNode((node) => {
        node.injectDiskFault(this.#random.below(4))
      })
    else if (within(transfers)) this.#transfer()
    else if (within(linkReports)) this.#reportLink()
    else if (within(leaderIsolations)) this.#isolateLeader()
    else if (within(this.#profile.rollbacks)) this.#toRollBack = this.#nodes[this.#random.below(this.#nodes.length)]
  }

  #chance(percent: number): boolean {
    return this.#random.below(100) < percent
  }

  #someNode(act: (node: SimVoter) => void): void {
    const node = this.#nodes[this.#random.below(this.#nodes.length)]!
    if (node.state !== 'down') act(node)
  }

  /** Returns a random node in the leader role. Several nodes can have that role, in different terms. */
  #someLeader(): SimVoter | undefined {
    const leaders = this.#leaders()
    return leaders[this.#random.below(Math.max(leaders.length, 1))]
  }

  #leaders(): SimVoter[] {
    return this.#nodes.filter(({ status }) => status?.role === 'leader')
  }

  /** Returns the nodes in the latest committed membership. */
  #members(): SimVoter[] {
    return membersIn(this.#oracle.membership).map((id) => this.#nodes[id - 1]!)
  }

  /**
   * An initial voter may be told to join once the cluster exists. It must be if no other initial voter has a store that
   * may vote, because the initial voters would then bootstrap a second cluster.
   */
  #joins(id: number): boolean {
    const { voters, changes } = this.#profile
    if (id > voters) return true
    if (changes === 0 || this.#oracle.leaders === 0) return false
    return this.#chance(50) || !this.#nodes.some((node) => node.id !== id && node.id <= voters && node.trusted)
  }

  #propose(node: SimVoter | undefined): void {
    for (let left = this.#random.below(3); left >= 0; left--) {
      node?.driver?.propose(dataOf(++this.#values, this.#random.below(60)))
    }
  }

  #transfer(): void {
    const to = 1 + this.#random.below(this.#nodes.length)
    if (this.#someLeader()?.driver?.transfer(to) === true) this.#cover('transfers')
  }

  /** Reports a random connection event, such as an unreachable peer, to a random node. The report may be false. */
  #reportLink(): void {
    const peer = 1 + this.#random.below(this.#nodes.length)
    const which = this.#random.below(4)
    this.#someNode(({ driver }) => {
      if (which === 0) driver?.unreachable(peer)
      else if (which === 1) driver?.connectionLost(peer)
      else driver?.snapshotSent(peer, which === 2)
    })
  }

  /** Isolates a leader. It keeps its role, while the other nodes see a lost connection and soon elect a new leader. */
  #isolateLeader(): void {
    const leader = this.#someLeader()
    if (leader === undefined) return
    this.#cutOff((id) => id === leader.id)
    if (this.#profile.changes > 0) this.#operator.changeSomething(leader)
    this.#propose(leader)
    for (const node of this.#nodes) {
      if (node === leader) continue
      node.driver?.connectionLost(leader.id)
      for (let ticks = this.#random.below(4); ticks > 0; ticks--) node.tick()
    }
    this.#cover('leaderIsolations')
  }

  /** Leaves the newest leader in contact with only one other node. */
  #splitAroundLeader(): void {
    const [leader] = this.#leaders().sort((left, right) => right.status!.term - left.status!.term)
    const others = this.#nodes.filter((node) => node !== leader)
    const companion = others[this.#random.below(Math.max(others.length, 1))]
    this.#cutOff((id) => id === leader?.id || id === companion?.id)
  }

  /** Either heals the network or splits the nodes into two groups. A split blocks traffic in one or both directions. */
  #partition(): void {
    if (this.#random.below(2) === 0) this.#cut.clear()
    else this.#cutOff(() => this.#random.below(2) === 0)
  }

  #cutOff(isAway: (id: number) => boolean): void {
    const { length } = this.#nodes
    const side = this.#nodes.map(({ id }) => Number(isAway(id)))
    const ways = this.#random.below(4)
    this.#cut.clear()
    for (let from = 0; from < length; from++) {
      for (let to = 0; to < length; to++) {
        if (side[from] !== side[to] && (ways > 1 || side[from] === ways)) this.#cut.add((from + 1) * 8 + to + 1)
      }
    }
    this.#cover('partitions')
  }

  #crash(node: SimVoter): void {
    const how = this.#random.below(2) === 0 ? 'kill' : 'power'
    this.#note(() => `${node.id} crashes (${how})`)
    node.crash(how)
    if (how === 'power' && this.#random.below(2) === 0) this.#levelDbCopies.set(node.id, node.copyLevelDb())
  }

  async #restartSome(): Promise<void> {
    const down = this.#nodes.filter(({ state }) => state === 'down')
    const node = down[this.#random.below(Math.max(down.length, 1))]
    if (node === undefined) return
    this.#note(() => `${node.id} starts`)
    if (this.#random.below(4) > 0) return this.#startQuickly(node)
    node.start()
    await this.#flush()
  }

  async #startQuickly(node: SimVoter): Promise<void> {
    node.start()
    for (let round = 0; node.state === 'opening'; round++) {
      assert(round < SETTLE_ROUNDS, () => `liveness: node ${node.id} did not start after ${SETTLE_ROUNDS} rounds`)
      // If the disk is full, the store waits for a timer before it retries.
      node.runCallbacks()
      while (node.pendingIo > 0) node.completeIo(0)
      await this.#flush()
    }
  }

  async #wipeAfterAck(node: SimVoter): Promise<void> {
    this.#toWipe = undefined
    if (!this.#operator.canLoseStore(node) || node.state === 'down') return
    node.crash('power')
    node.wipe()
    this.#note(() => `${node.id} is wiped right after a vote or an acknowledgment`)
    this.#cover('wipesAfterPromise')
    await this.#startQuickly(node)
  }

  #copyDisks(percent: number): void {
    if (this.#profile.rollbacks + this.#profile.rollbacksAfterPromise === 0 || !this.#chance(percent)) return
    for (const node of this.#nodes) this.#diskCopies.push({ node, restore: node.copyDisk() })
  }

  /** Restores any earlier copy of a node's disk, sometimes during an outage of all nodes. */
  async #rollBack(node: SimVoter): Promise<void> {
    this.#toRollBack = undefined
    if (!this.#operator.canRollBack(node)) return
    await this.#flush()
    const stopped = this.#chance(25) ? this.#nodes : [node]
    for (const one of stopped) if (one.state !== 'down') this.#crash(one)
    const copies = this.#diskCopies.filter((copy) => copy.node === node)
    copies[this.#random.below(copies.length)]!.restore()
    this.#levelDbCopies.delete(node.id)
    this.#oracle.afterRollback(node, this.#values)
    this.#note(() => `${node.id} is rolled back to term ${node.persisted.term}, index ${node.persisted.terms.length}`)
    this.#cover('rollbacks')
    for (const one of stopped) await this.#startQuickly(one)
  }

  /** Wipes the data directory of a random node, or restores an older copy of its LevelDB store. */
  #loseStore(): void {
    const node = this.#nodes[this.#random.below(this.#nodes.length)]!
    if (!this.#operator.canLoseStore(node)) return
    if (node.state !== 'down') node.crash('power')
    const copy = this.#levelDbCopies.get(node.id)
    this.#levelDbCopies.delete(node.id)
    if (copy === undefined) node.wipe()
    else copy()
    this.#note(() => `${node.id} ${copy === undefined ? 'is wiped' : 'is restored from an older copy'}`)
    this.#cover(copy === undefined ? 'wipes' : 'levelDbCopies')
  }

  // ---- network ----------------------------------------------------------------------------------------------

  #send(message: Message): void {
    const lost = this.#cut.has(message.from * 8 + message.to)
    this.#note(() => `  ${rendered(message)}${lost ? ' (lost)' : ''}`)
    if (lost) return
    const { kind, reject } = message
    const promises = (kind === 'vote-reply' || kind === 'append-reply') && !reject
    if (promises && !this.#noFaults && this.#chance(this.#profile.wipesAfterPromise)) {
      this.#toWipe = this.#nodes[message.from - 1]
    }
    const { rollbacksAfterPromise } = this.#profile
    if (promises && !this.#noFaults && rollbacksAfterPromise > 0 && this.#chance(rollbacksAfterPromise)) {
      this.#toRollBack = this.#nodes[message.from - 1]
    }
    if (!this.#noFaults && this.#chance(this.#profile.delays)) this.#delayed.push(message)
    else this.#post(message)
  }

  #post(message: Message): void {
    if (!this.#noFaults && this.#inFlight.length >= this.#profile.wireMax) {
      this.#inFlight.splice(this.#random.below(this.#inFlight.length), 1)
    }
    this.#inFlight.push(message)
  }

  #deliver(): void {
    const { loss, duplicates, reorders } = this.#profile
    if (this.#inFlight.length === 0) return
    const at = this.#random.below(100) < reorders ? this.#random.below(this.#inFlight.length) : 0
    const message = this.#inFlight[at]!
    if (this.#random.below(100) >= duplicates) this.#inFlight.splice(at, 1)
    if (this.#random.below(100) < loss) return
    this.#arrive(message)
  }

  #arrive(message: Message): void {
    const node = this.#nodes[message.to - 1]!
    if (node.driver === undefined || node.failed) return
    this.#note(() => `${message.to} receives ${rendered(message)}`)
    node.driver.step([message])
    this.#oracle.check(node)
  }

  // ---- checks -----------------------------------------------------------------------------------------------

  /** Runs all pending promise callbacks, then crashes the nodes that had a disk failure. */
  async #flush(): Promise<void> {
    await new Promise<void>((resolve) => {
      setImmediate(resolve)
    })
    if (this.#failure !== undefined) throw this.#failure
    for (const node of this.#nodes) {
      if (!node.failed) continue
      this.#oracle.check(node)
      node.crash(this.#random.below(2) === 0 ? 'kill' : 'power')
    }
  }

  #check(): void {
    for (const node of this.#nodes) this.#oracle.check(node)
  }

  #cover(what: string): void {
    this.#coverage.set(what, (this.#coverage.get(what) ?? 0) + 1)
  }

  #note(line: () => string): void {
    if (this.#trace === undefined) return
    this.#trace.push(line())
    if (this.#trace.length > TRACE_LINES) this.#trace.shift()
  }

  /** Runs rounds without faults until `done` returns true. */
  async #rounds(done: (round: number) => boolean): Promise<void> {
    for (let round = 0; round < SETTLE_ROUNDS; round++) {
      for (const node of this.#nodes) {
        if (node.state === 'down') await this.#startQuickly(node)
        node.tick()
      }
      for (const message of this.#inFlight.splice(0)) this.#arrive(message)
      const late = this.#delayed.shift()
      if (late !== undefined) this.#post(late)
      for (let left = 6; left > 0 && this.#nodes.some((node) => node.pendingCallbacks + node.pendingIo > 0); left--) {
        for (const node of this.#nodes) {
          node.runCallbacks()
          for (let io = node.pendingIo; io > 0; io--) node.completeIo(0)
        }
        await this.#flush()
        this.#check()
      }
      if (done(round)) return
    }
    const states = this.#nodes.map(({ state, status, pendingIo, persisted }) => ({
      state,
      pendingIo,
      ...status,
      voterState: persisted.voterState
    }))
    assert(false, `liveness: the nodes did not converge after ${SETTLE_ROUNDS} rounds: ${JSON.stringify(states)}`)
  }

  /**
   * Stops the faults, and waits until all learners are promoted and all members have applied a newly committed entry.
   * Removed nodes keep running.
   */
  async #recover(): Promise<void> {
    this.#note(() => 'faults stopped')
    this.#cut.clear()
    this.#noFaults = true
    /** The index of the entry that all members must apply, or 0 until it has been proposed. */
    let target = 0
    await this.#rounds((round) => {
      const { committed, membership } = this.#oracle
      if (learnersIn(membership).length > 0) {
        // A rolled-back learner is not trusted until it has applied a new proposal.
        if (this.#oracle.rolledBack !== undefined && round % 40 === 0) this.#propose(this.#someLeader())
        for (const leader of this.#leaders()) this.#operator.promoteLearner(leader)
        return false
      }
      const all = this.#members().every(({ machine, trusted }) => trusted && machine.index >= target)
      if (target > 0 && committed >= target && all) return true
      // Repeat the proposal periodically, because a leader change can discard it.
      const leader = target === 0 || round % 40 === 0 ? this.#someLeader() : undefined
      if (leader?.driver?.propose(dataOf(++this.#values, 3)) === true) target = committed + 1
      return false
    })
  }
}

/** Runs one seed. If it fails, runs it again with tracing enabled. */
export async function runRaftSeed(seed: number, steps = STEPS): Promise<RaftRun> {
  const { coverage, failure } = await new RaftWorld(seed, false, steps).run()
  if (failure === undefined) return { seed, coverage, failure, trace: [] }
  return { seed, ...(await new RaftWorld(seed, true, steps).run()) }
}
