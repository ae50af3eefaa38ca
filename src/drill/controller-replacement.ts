// The trials of the `replace-controllers` drill. Each trial grows the quorum from one controller to three and to five,
// and then removes the two oldest, while a client commits metadata changes continuously. One addition and one removal
// per trial are disrupted with kill -9. The other changes measure the metadata outage.

import { sleep } from '../lib/base/async.ts'
import { WeirError } from '../lib/base/error-code.ts'
import type { QuorumDescription, Weir } from '../client/types.ts'
import type { Clock, Random, Timers } from '../lib/ports.ts'
import { GapTracker } from './gap-tracker.ts'
import { until } from './polling.ts'

/** The pause between two metadata changes of the probing client. */
const PROBE_INTERVAL_MS = 50
/** A kill follows the start of its change by less than this time. */
const KILL_DELAY_MS_MAX = 40
const ADDITIONS = 4
/** The key under which the gap tracker records metadata commits. */
const METADATA = 0

/** A broker or controller process. */
interface NodeProcess {
  readonly id: number
  kill(signal: 'SIGKILL'): void
  readonly exited: Promise<unknown>
  start(): Promise<void>
  ready(): Promise<void>
}

export interface ControllerProcess extends NodeProcess {
  /** The host:port of the gRPC listener. */
  readonly grpc: string
}

/** The processes of a cluster whose controllers can be replaced. */
export interface ReplaceableCluster {
  readonly brokers: readonly NodeProcess[]
  readonly controllers: readonly ControllerProcess[]
  /** Starts a controller with `quorum.join`, an empty directory and an unused id. */
  startController(seeds: readonly ControllerProcess[]): Promise<ControllerProcess>
}

export interface ReplacementVerdict {
  /** The number of controllers that were added or removed. */
  readonly changes: number
  /** The number of controllers that were killed during a change. */
  readonly kills: number
  /** The number of changes after which the quorum did not have the expected voters. */
  readonly wrongVoters: number
  /** The number of acknowledged metadata changes that were missing after a change of the quorum. */
  readonly metadataLost: number
}

export interface ReplacementOptions {
  readonly weir: Weir
  readonly clock: Clock
  readonly timers: Timers
  readonly topic: string
  readonly cluster: ReplaceableCluster
}

export class ReplacementDrill {
  readonly #options: ReplacementOptions
  readonly #commitGaps = new GapTracker()
  readonly #counts = { changes: 0, kills: 0, wrongVoters: 0, metadataLost: 0 }
  /** The expected voters, oldest first. */
  #voters: readonly ControllerProcess[]
  /** The value of the probing client's last acknowledged change. Each change sets a higher value. */
  #acknowledged = 100_000
  #longestOutageMs = 0

  constructor(options: ReplacementOptions) {
    this.#options = options
    this.#voters = options.cluster.controllers
  }

  get verdict(): ReplacementVerdict {
    return { ...this.#counts }
  }

  /** Resolves with the longest metadata outage during the changes without a kill, in milliseconds. */
  async runTrial(random: Random): Promise<number> {
    const stop = new AbortController()
    const probing = this.#probe(stop.signal)
    this.#longestOutageMs = 0
    try {
      await this.#replace(random)
    } finally {
      stop.abort()
      await probing
    }
    return this.#longestOutageMs
  }

  async #replace(random: Random): Promise<void> {
    const { cluster, weir } = this.#options
    while (this.#voters.length > 1) await this.#remove(this.#voters[0]!)
    const disrupted = random.below(ADDITIONS)
    for (let addition = 0; addition < ADDITIONS; addition++) {
      await this.#add(addition === disrupted ? random : undefined)
    }
    await this.#eventually('the oldest controller to become active', async () => {
      await weir.admin.transferLeadership(this.#voters[0]!.id)
      return true
    })
    await this.#remove(this.#voters[0]!)
    await this.#remove(this.#voters[0]!, random)
    // The configuration of every broker lists only a controller that no longer exists.
    await restart(cluster.brokers[random.below(cluster.brokers.length)]!)
  }

  /** Adds a new controller. If `random` is given, kills the new or the active controller in the meantime. */
  async #add(random?: Random): Promise<void> {
    const added = await this.#options.cluster.startController(this.#voters)
    await added.ready()
    const voters = [...this.#voters, added]
    const request = () => this.#options.weir.admin.addController({ id: added.id, address: added.grpc })
    if (random === undefined) return this.#measuredChange(voters, request)
    const victim = random.below(2) === 0 ? added : await this.#active()
    await this.#disruptedChange(voters, request, random, () => restart(victim))
  }

  /** Removes a voter and stops it. If `random` is given, kills that voter or the active controller in the meantime. */
  async #remove(removed: ControllerProcess, random?: Random): Promise<void> {
    const voters = this.#voters.filter((voter) => voter !== removed)
    const request = () => this.#options.weir.admin.removeController(removed.id)
    if (random === undefined) await this.#measuredChange(voters, request)
    else {
      const victim = random.below(2) === 0 ? removed : await this.#active()
      await this.#disruptedChange(voters, request, random, () => (victim === removed ? kill(victim) : restart(victim)))
    }
    await kill(removed)
  }

  async #measuredChange(voters: readonly ControllerProcess[], request: () => Promise<unknown>): Promise<void> {
    const { clock } = this.#options
    await this.#nextCommit()
    this.#commitGaps.watch([METADATA], clock.monotonicMs())
    await request()
    await this.#nextCommit()
    this.#longestOutageMs = Math.max(this.#longestOutageMs, this.#commitGaps.longestMs(clock.monotonicMs()))
    await this.#check(voters)
  }

  /** Repeats a request that fails because of the fault, as an operator would. */
  async #disruptedChange(
    voters: readonly ControllerProcess[],
    request: () => Promise<unknown>,
    random: Random,
    fault: () => Promise<void>
  ): Promise<void> {
    const { timers, weir } = this.#options
    this.#counts.kills++
    await Promise.all([
      sleep(timers, random.below(KILL_DELAY_MS_MAX)).then(fault),
      this.#eventually('the change of the quorum', async () => {
        if (!hasVoters(await weir.admin.describeQuorum(), voters)) await request()
        return true
      })
    ])
    await this.#check(voters)
  }

  /** Checks the result of a change, and waits until every voter follows the leader. */
  async #check(voters: readonly ControllerProcess[]): Promise<void> {
    const { topic, weir } = this.#options
    this.#voters = voters
    this.#counts.changes++
    const acknowledged = this.#acknowledged
    const configs = await weir.admin.describeConfigs({ scope: 'topic', name: topic })
    const stored = Number(configs.find(({ key }) => key === 'file.delete.delay.ms')?.value)
    if (!(stored >= acknowledged)) this.#counts.metadataLost++
    if (!hasVoters(await weir.admin.describeQuorum(), voters)) this.#counts.wrongVoters++
    await this.#eventually('every voter to follow the leader', async () =>
      (await weir.admin.describeQuorum()).voters.every(({ role }) => role !== 'unknown')
    )
  }

  async #active(): Promise<ControllerProcess> {
    const { leaderId } = await this.#options.weir.admin.describeQuorum()
    return this.#voters.find(({ id }) => id === leaderId)!
  }

  /** Commits one metadata change after another until `signal` is aborted. */
  async #probe(signal: AbortSignal): Promise<void> {
    const { clock, timers, topic, weir } = this.#options
    for (let value = this.#acknowledged + 1; !signal.aborted; value++) {
      try {
        await weir.admin.alterConfigs({ scope: 'topic', name: topic }, { set: { 'file.delete.delay.ms': `${value}` } })
        this.#acknowledged = value
        this.#commitGaps.record(METADATA, clock.monotonicMs())
      } catch (error) {
        if (!(error instanceof WeirError)) throw error
      }
      await sleep(timers, PROBE_INTERVAL_MS)
    }
  }

  /** Waits for a metadata change that was requested after this call. */
  #nextCommit(): Promise<void> {
    const inFlight = this.#acknowledged + 1
    return until(this.#options, 'a metadata change', () => this.#acknowledged > inFlight)
  }

  /** Like `until`, but treats a WeirError as a condition that is still false. */
  #eventually(what: string, condition: () => Promise<boolean>): Promise<void> {
    return until(this.#options, what, () =>
      condition().catch((error: unknown) => {
        if (!(error instanceof WeirError)) throw error
        return false
      })
    )
  }
}

function hasVoters({ voters, learners = [] }: QuorumDescription, expected: readonly ControllerProcess[]): boolean {
  const isExpected = ({ id }: { readonly id: number }) => expected.some((voter) => voter.id === id)
  return learners.length === 0 && voters.length === expected.length && voters.every(isExpected)
}

async function kill(node: NodeProcess): Promise<void> {
  node.kill('SIGKILL')
  await node.exited
}

async function restart(node: NodeProcess): Promise<void> {
  await kill(node)
  await node.start()
  await node.ready()
}
