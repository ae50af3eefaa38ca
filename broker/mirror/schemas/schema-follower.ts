// Keeps this cluster's schema registry equal to the source's. The REST API has no change feed, so a probe asks for the
// id after the highest one, and copies it. Comparisons find all other changes. They list both registries, which can take
// long, so they run beside the probes: at intervals, on request, and when a probe fails.

import { yieldToEventLoop } from '../../../src/base/async.ts'
import { isRetriable, weirError, WeirError } from '../../../src/base/error-code.ts'
import { durationText } from '../../../src/base/quantities.ts'
import type { ErrorBoundary } from '../../../src/error-boundary.ts'
import type { ManagedMirror } from '../manager/managed-mirror.ts'
import { mergeFindings, NO_FINDINGS } from '../manager/problems.ts'
import { Rounds } from '../manager/rounds.ts'
import type { ExternalRegistry } from './registry-client.ts'
import { findingsOf, openSourceRegistry, schemaProblem, type SchemaFindings } from './source-registry.ts'

const ROUND_PAUSE_MS = 1_000
const COMPARISON_PAUSE_MS = 30_000
const COMPARISON_PAUSE_MS_MAX = 600_000
/** A periodic comparison also waits this many times as long as the previous one took. */
const PAUSE_FACTOR = 10
/** If the configurations take longer than this, only periodic comparisons and promotions include them. */
const QUICK_CONFIGS_MS = 3_000
/** A promotion that begins this soon after another has run out of time counts as its retry. */
const RETRY_MS = 10_000
const ID_MAX = 2 ** 31 - 1

export class SchemaFollower {
  /** The result of the latest round. */
  findings: SchemaFindings = NO_FINDINGS
  readonly #managed: Pick<ManagedMirror, 'deps' | 'mirror'>
  readonly #rounds: Rounds<SchemaFindings>
  readonly #probes: Rounds<void>
  readonly #equivalents = new Map<string, string>()
  readonly #closing = new AbortController()
  #source: ExternalRegistry | undefined
  #isRequested = false
  /** True if the next round must compare the versions. */
  #isStale = false
  /** True if the latest comparison found that an id or a version may differ between the registries. */
  #hasConflict = false
  /** The id to ask for. Undefined until the versions have been compared. */
  #nextId: number | undefined
  #dueMs = -Infinity
  #configs = { ...NO_FINDINGS, startMs: -Infinity, durationMs: 0 }
  #promotionStartMs = -Infinity
  #retryUntilMs = -Infinity

  constructor(managed: Pick<ManagedMirror, 'deps' | 'mirror'>, boundary: ErrorBoundary) {
    this.#managed = managed
    this.#rounds = new Rounds(managed.deps.clock, boundary, ROUND_PAUSE_MS, () => this.#round())
    this.#probes = new Rounds(managed.deps.clock, boundary, ROUND_PAUSE_MS, () => this.#probe())
    this.#rounds.start()
    this.#probes.start()
  }

  /** Copies the versions that the source has after this call. Warns if the configurations are older. */
  async sync(): Promise<SchemaFindings> {
    const { clock } = this.#managed.deps
    const startMs = clock.monotonicMs()
    this.#isRequested = true
    const found = await this.#rounds.run()
    if (found.problems.length > 0 || this.#configs.startMs >= startMs) return found
    const age = durationText(Math.ceil(clock.monotonicMs() - this.#configs.startMs))
    const warning = schemaProblem(`configuration changes of the last ${age} may be missing`)
    return { ...found, warnings: [...found.warnings, warning] }
  }

  /** Also copies slow configurations. A retry does not start again, because they can take longer than any request. */
  async syncAll(deadlineMs: number): Promise<SchemaFindings> {
    const { clock } = this.#managed.deps
    const startMs = clock.monotonicMs()
    if (startMs > this.#retryUntilMs) this.#promotionStartMs = startMs
    this.#retryUntilMs = deadlineMs + RETRY_MS
    const found = await this.sync()
    // The promotion's remaining checks need time too.
    if (deadlineMs - clock.monotonicMs() > (deadlineMs - startMs) / 4) this.#retryUntilMs = -Infinity
    return found
  }

  close(): void {
    this.#closing.abort(weirError('NOT_COORDINATOR', 'the mirror or its manager has changed', 'retry'))
    this.#rounds.stop()
    this.#probes.stop()
  }

  async #round(): Promise<SchemaFindings> {
    const previous = this.findings.problems[0]?.message
    try {
      await this.#compare()
    } catch (error) {
      if (!(error instanceof WeirError)) throw error
      const isTransient = isRetriable(error.code) || error.name === 'UNKNOWN_SERVER_ERROR'
      const { hint = 'retry', message } = error.fault()
      const text = hint === 'retry' ? message : `${message}; ${hint}`
      this.findings = { problems: [schemaProblem(text, !isTransient)], warnings: [] }
      this.#isStale = true
    }
    const reason = this.findings.problems[0]?.message
    if (reason !== undefined && reason !== previous && !this.#closing.signal.aborted) {
      this.#managed.deps.logger.warn('mirror cannot follow the schema registry completely, retrying', { reason })
    }
    return this.findings
  }

  async #compare(): Promise<void> {
    const { builtinRegistry, copyConfigs, CopyRun, copyVersions } = await import('./registry-client.ts')
    const { callRegistry, clock, timers } = this.#managed.deps
    const { registry } = this.#managed.mirror()
    const source = (this.#source ??= await openSourceRegistry(registry!, this.#closing.signal))
    const startMs = clock.monotonicMs()
    const isRequested = this.#isRequested
    const isDue = startMs >= this.#dueMs || this.#configs.startMs < this.#promotionStartMs
    if (!isRequested && !isDue && !this.#isStale) return
    this.#isRequested = this.#isStale = false
    const target = builtinRegistry(callRegistry)
    const options = { source, target, isReplica: true, equivalents: this.#equivalents, signal: this.#closing.signal }
    const versions = new CopyRun({ ...options, pause: () => yieldToEventLoop(timers) })
    const copied = await copyVersions(versions)
    this.#hasConflict = versions.result.problems.some(({ code }) => code === 'conflict')
    this.#nextId = Math.max(this.#nextId ?? 0, copied.lastId + 1)
    if (isDue || (isRequested && this.#configs.durationMs <= QUICK_CONFIGS_MS)) {
      const [configs, configsStartMs] = [new CopyRun(options), clock.monotonicMs()]
      await copyConfigs(configs, copied)
      const endMs = clock.monotonicMs()
      this.#configs = { ...findingsOf(configs.result), startMs: configsStartMs, durationMs: endMs - configsStartMs }
      this.#dueMs = endMs + Math.min(COMPARISON_PAUSE_MS + PAUSE_FACTOR * (endMs - startMs), COMPARISON_PAUSE_MS_MAX)
    }
    const found = findingsOf(versions.result)
    this.findings = { ...found, ...mergeFindings([found, this.#configs]) }
  }

  async #probe(): Promise<void> {
    const { builtinRegistry, copyId, unlessMissing } = await import('./registry-client.ts')
    const [source, target] = [this.#source, builtinRegistry(this.#managed.deps.callRegistry)]
    if (source === undefined || this.#nextId === undefined) return
    try {
      for (let id = this.#nextId; id <= ID_MAX; id = this.#nextId) {
        // A registry with ACLs may deny an id that does not exist.
        if ((await unlessMissing(source.getSchema(id), [403, 404])) === undefined) return
        // An id that cannot be copied must not cause a comparison in every round.
        this.#nextId = Math.max(this.#nextId, id + 1)
        if (this.#hasConflict || !(await copyId(source, target, id))) {
          this.#isStale = true
          return
        }
      }
    } catch (error) {
      if (!(error instanceof WeirError)) throw error
      // The comparison reports the failure if it lasts.
      this.#isStale = true
    }
  }
}
