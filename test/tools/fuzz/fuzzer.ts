// Sends generated request sequences to the clusters, checks the invariants after every request, and shrinks failing
// sequences.

import * as fc from 'fast-check'
import { setTimeout as sleep } from 'node:timers/promises'

import { WeirError } from '../../../src/lib/base/error-code.ts'
import {
  conversations,
  describeConversation,
  longStringConversations,
  validStep,
  type FuzzConversation,
  type Sizes
} from './conversation.ts'
import type { FuzzListener } from './listeners.ts'
import type { FuzzReply } from './protocol.ts'
import { outgoing } from './protocols/connection.ts'
import { buildRequest, recordReply } from './request-builder.ts'
import type { FuzzStep } from './step.ts'
import { TargetCluster } from './target-cluster.ts'
import { IssuedValues } from './vocabulary.ts'
import type { PropertyViolation } from './watched-node.ts'

const POLL_MS = 10
/** The nodes are considered idle if they use less CPU time than this between two polls. */
const IDLE_CPU_MS = 4
/**
 * The fuzzer stops waiting for a response after it has found the nodes idle this many times. The limit is higher for
 * setup requests (`opening`) than for ordinary steps, because later steps depend on the setup.
 */
const IDLE_POLLS = { sending: 50, large: 50, opening: 12, step: 4 }
/** The CPU time after which a request is reported as hung. */
const REQUEST_CPU_MS_MAX = 60_000
/** The number of conversations between cleanups. Each cleanup restores the cluster and checks its retained memory. */
const RESTORE_EVERY = 40
const DETAIL_CHARS_MAX = 1_500

export interface FuzzFinding extends PropertyViolation {
  readonly listener: string
  readonly seed: number
  readonly cause: string
  conversation: readonly string[]
  /** The number of violations with the same property and cause. */
  count: number
}

export type Outcomes = Record<FuzzReply['outcome'] | 'unanswered', number>

export interface ListenerReport {
  conversations: number
  requests: number
  /** The outcome counts, by message name. */
  readonly outcomes: Record<string, Outcomes>
  longestTurnMs: number
  peakRssMib: number
  readonly findings: FuzzFinding[]
}

export interface FuzzerOptions {
  readonly sizes: Sizes
  /** The time to spend shrinking each new finding. 0 disables shrinking. */
  readonly shrinkMs: number
}

export class Fuzzer {
  readonly reports = new Map<string, ListenerReport>()
  readonly #options: FuzzerOptions
  /** The running clusters, keyed by whether security is enabled. */
  readonly #clusters = new Map<boolean, { readonly cluster: TargetCluster; played: number }>()
  readonly #arbitraries = new Map<FuzzListener, fc.Arbitrary<FuzzConversation>>()

  constructor(options: FuzzerOptions) {
    this.#options = options
  }

  /** Generates a request sequence from the seed, runs it, and returns the new findings. */
  async run(listener: FuzzListener, seed: number): Promise<FuzzFinding[]> {
    const arbitrary =
      this.#arbitraries.get(listener) ?? conversations(listener.protocol, listener.identities, this.#options.sizes)
    this.#arbitraries.set(listener, arbitrary)
    const found = await this.runConversation(listener, seed, fc.sample(arbitrary, { seed, numRuns: 1 })[0]!)
    if (this.#options.shrinkMs > 0) for (const finding of found) await this.#shrink(listener, arbitrary, finding)
    return found
  }

  /** Runs one conversation and returns the new findings, without shrinking them. */
  async runConversation(listener: FuzzListener, seed: number, conversation: FuzzConversation): Promise<FuzzFinding[]> {
    const report = this.#report(listener)
    report.conversations++
    const violations = await this.play(listener, seed, conversation, report)
    return this.#record(listener, violations, seed, describeConversation(conversation))
  }

  /**
   * Sends very long values in every string field, and returns the new findings. Long event loop iterations are left to
   * `run`, whose findings can be confirmed by repeating a seed.
   */
  async runLongStrings(listener: FuzzListener): Promise<FuzzFinding[]> {
    const found: FuzzFinding[] = []
    for (const conversation of longStringConversations(listener.protocol)) {
      const all = await this.play(listener, 0, conversation, this.#report(listener))
      const violations = all.filter(({ property }) => property !== 'event loop')
      found.push(...this.#record(listener, violations, 0, describeConversation(conversation)))
    }
    return found
  }

  /** Checks that the clusters still serve clients and have not retained too much memory. Returns the new findings. */
  async finish(listener: FuzzListener): Promise<FuzzFinding[]> {
    const violations: PropertyViolation[] = []
    for (const [isSecure, { cluster }] of this.#clusters) violations.push(...(await this.#restore(isSecure, cluster)))
    return this.#record(
      listener,
      violations.map((one) => ({ cause: 'restore', ...one })),
      0,
      ['after the last seed']
    )
  }

  #record(
    listener: FuzzListener,
    violations: readonly Required<PropertyViolation>[],
    seed: number,
    conversation: readonly string[]
  ): FuzzFinding[] {
    const { findings } = this.#report(listener)
    const before = findings.length
    for (const violation of violations) {
      const known = findings.find((finding) => isSame(finding, violation))
      const detail = violation.detail.slice(0, DETAIL_CHARS_MAX)
      if (known !== undefined) known.count++
      else findings.push({ ...violation, detail, listener: listener.name, seed, count: 1, conversation })
    }
    return findings.slice(before)
  }

  async close(): Promise<void> {
    for (const isSecure of this.#clusters.keys()) await this.#discard(isSecure)
  }

  #report({ name, protocol }: FuzzListener): ListenerReport {
    const report = this.reports.get(name) ?? emptyReport(protocol.messages.map((message) => message.name))
    this.reports.set(name, report)
    return report
  }

  async #shrink(
    listener: FuzzListener,
    arbitrary: fc.Arbitrary<FuzzConversation>,
    finding: FuzzFinding
  ): Promise<void> {
    const endMs = performance.now() + this.#options.shrinkMs
    const ignored = emptyReport(listener.protocol.messages.map(({ name }) => name))
    const { counterexample } = await fc.check(
      fc.asyncProperty(
        arbitrary,
        async (conversation) =>
          performance.now() > endMs ||
          !(await this.play(listener, finding.seed, conversation, ignored)).some((one) => isSame(one, finding))
      ),
      { seed: finding.seed, numRuns: 1 }
    )
    finding.conversation =
      counterexample === null
        ? ['not reproduced when run in isolation', ...finding.conversation]
        : describeConversation(counterexample[0])
  }

  /** Runs a conversation and adds its statistics to `report`. `seed` selects the topic. */
  async play(
    listener: FuzzListener,
    seed: number,
    { identity, opening, steps }: FuzzConversation,
    report: ListenerReport
  ): Promise<Required<PropertyViolation>[]> {
    const isSecure = identity !== 'open'
    const running = this.#clusters.get(isSecure) ?? { cluster: await TargetCluster.start(isSecure), played: 0 }
    this.#clusters.set(isSecure, running)
    const { cluster } = running
    const { protocol } = listener
    const issued = new IssuedValues()
    const accepted = new Set<string>()
    const context = { subject: cluster.subject(seed), issued, accepted, elementsMax: protocol.elementsMax }
    const session = protocol.connect(cluster.endpoint(listener, identity))
    const violations: Required<PropertyViolation>[] = []
    const add = (more: readonly PropertyViolation[], cause: string) => {
      violations.push(...more.map((one) => ({ cause, ...one })))
    }
    for (const [index, step] of [...opening.map(validStep), ...steps].entries()) {
      const fields = protocol.messages.find(({ name }) => name === step.message)!.versions.at(-1 - step.age)!
      const sent = session.send(step, buildRequest(step, fields, context))
      const kind = index < opening.length ? 'opening' : isLarge(step) ? 'large' : 'step'
      const result = await awaitReply(cluster, sent, IDLE_POLLS[kind], report)
      report.requests++
      report.outcomes[step.message]![result.reply?.outcome ?? 'unanswered']++
      if (result.reply !== undefined) recordReply(step, result.reply, context)
      add(result.violations, step.message)
      if (violations.some(needsNewCluster)) break
    }
    session.disconnect()
    if (!violations.some(needsNewCluster)) add(await cluster.check('measure'), 'disconnect')
    if (violations.some(needsNewCluster)) await this.#discard(isSecure)
    else if (++running.played % RESTORE_EVERY === 0) add(await this.#restore(isSecure, cluster), 'restore')
    return violations
  }

  async #restore(isSecure: boolean, cluster: TargetCluster): Promise<PropertyViolation[]> {
    const violations: PropertyViolation[] = []
    const isRestored = await cluster.restore().catch((error: unknown) => {
      if (!(error instanceof WeirError)) throw error
      violations.push({ property: 'service', cause: error.name, detail: `a valid client failed: ${error.message}` })
      return false
    })
    violations.push(...(await cluster.check('collect')))
    if (!isRestored || violations.some(needsNewCluster)) await this.#discard(isSecure)
    return violations
  }

  async #discard(isSecure: boolean): Promise<void> {
    const running = this.#clusters.get(isSecure)
    this.#clusters.delete(isSecure)
    await running?.cluster.close()
  }
}

/**
 * Waits for the response and for any background work that the request started. Gives up on the response if the nodes
 * stay idle without sending one.
 */
async function awaitReply(
  cluster: TargetCluster,
  sent: Promise<FuzzReply>,
  idlePollsMax: number,
  report: ListenerReport
) {
  const violations: PropertyViolation[] = []
  const state: { reply?: FuzzReply } = {}
  const settled = sent.then(
    (reply) => {
      state.reply = reply
    },
    (error: unknown) => {
      if (!(error instanceof RangeError)) throw error
      state.reply = { outcome: 'rejected' }
      violations.push({ property: 'response', detail: `the response cannot be decoded: ${error.message}` })
    }
  )
  const cpuMs = () => cluster.nodes.reduce((sum, node) => sum + node.cpuMs, 0)
  const startCpuMs = cpuMs()
  const idleLimit = () => (state.reply !== undefined ? 1 : outgoing.pending > 0 ? IDLE_POLLS.sending : idlePollsMax)
  for (let idlePolls = 0, chunks = outgoing.chunks; idlePolls < idleLimit(); chunks = outgoing.chunks) {
    await Promise.race([settled, sleep(POLL_MS)])
    const beforeMs = cpuMs()
    const hasResponse = state.reply !== undefined
    violations.push(...(await cluster.check('measure')))
    for (const { longestTurnMs, peakRssMib } of cluster.nodes) {
      report.longestTurnMs = Math.max(report.longestTurnMs, longestTurnMs)
      report.peakRssMib = Math.max(report.peakRssMib, peakRssMib)
    }
    if (cpuMs() - startCpuMs > REQUEST_CPU_MS_MAX) {
      violations.push({ property: 'service', detail: `still busy after ${REQUEST_CPU_MS_MAX} ms of CPU` })
    }
    if (violations.some(needsNewCluster)) break
    // Low CPU use alone does not prove that a node is idle, because a busy machine may starve it of CPU.
    const isQuiet = chunks === outgoing.chunks && cluster.nodes.every(({ hasIdled }) => hasIdled)
    const isIdle = cpuMs() - beforeMs < IDLE_CPU_MS && (hasResponse || isQuiet)
    idlePolls = isIdle ? idlePolls + 1 : 0
    if (hasResponse && idlePolls === 0) await sleep(POLL_MS)
  }
  return { reply: state.reply, violations }
}

/**
 * True if the step builds a large request. On a busy machine, nodes can appear idle while they transfer such a request
 * or its response.
 */
function isLarge({ edits }: FuzzStep): boolean {
  return edits.some(
    ({ change }) => ('count' in change && change.count >= 1_000) || ('bytes' in change && change.bytes >= 500_000)
  )
}

export function emptyReport(messages: readonly string[]): ListenerReport {
  return {
    conversations: 0,
    requests: 0,
    longestTurnMs: 0,
    peakRssMib: 0,
    findings: [],
    outcomes: Object.fromEntries(messages.map((name) => [name, { accepted: 0, rejected: 0, closed: 0, unanswered: 0 }]))
  }
}

function isSame(one: PropertyViolation, other: PropertyViolation): boolean {
  return one.property === other.property && one.cause === other.cause
}

/**
 * True if the cluster must be replaced after this violation. That includes memory violations, because peak RSS never
 * decreases.
 */
function needsNewCluster({ property }: PropertyViolation): boolean {
  return property === 'exit' || property === 'memory' || property === 'service'
}
