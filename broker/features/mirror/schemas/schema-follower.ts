// Keeps this cluster's schema registry equal to the source's. The REST API has no change feed, so a probe asks for the
// id after the highest one, and copies it. Comparisons find all other changes. They list both registries, which can take
// long, so they run beside the probes: at intervals, on request, and when a probe fails. A built-in registry also has a
// revision, which tells a probe that anything has changed.

import type { BackgroundTask } from '../../../../src/lib/base/background-task.ts'
import { isRetriable, weirError, WeirError } from '../../../../src/lib/base/error-code.ts'
import { durationText } from '../../../../src/lib/base/quantities.ts'
import type { ErrorBoundary } from '../../../../src/lib/error-boundary.ts'
import { SOURCE_REGISTRY } from '../../../../src/lib/metadata/mirror.ts'
import { NO_FINDINGS } from '../manager/problems.ts'
import { createPacedTask } from '../manager/paced-task.ts'
import { passConfigs, passVersions } from './registry-pass.ts'
import {
  findingsOf,
  hiddenDifferences,
  schemaDifference,
  schemaProblem,
  withFindings,
  type SchemaFindings
} from './schema-findings.ts'
import {
  callerOf,
  loadRegistryClient,
  openSourceRegistry,
  readRevision,
  type SourceRegistry
} from './source-registry.ts'
import { confirmFollowing, startFollowing, type Standby } from './standby-start.ts'

const ROUND_PAUSE_MS = 1_000
const COMPARISON_PAUSE_MS = 30_000
const COMPARISON_PAUSE_MS_MAX = 600_000
/** A periodic comparison also waits this many times as long as the previous one took. */
const PAUSE_FACTOR = 10
/** If the configurations take longer than this, only periodic comparisons and promotions include them. */
const QUICK_CONFIGS_MS = 3_000
/** A new revision starts a comparison only if the registry has at most this many versions. */
const SMALL_REGISTRY_VERSIONS = 10_000
/** A promotion that begins this soon after another has run out of time counts as its retry. */
const RETRY_MS = 10_000
const ID_MAX = 2 ** 31 - 1

export class SchemaFollower {
  /** The result of the latest round. */
  findings: SchemaFindings = NO_FINDINGS
  readonly #managed: Standby
  readonly #name: string
  readonly #rounds: BackgroundTask<SchemaFindings>
  readonly #probes: BackgroundTask
  readonly #equivalents = new Map<string, string>()
  readonly #closing = new AbortController()
  /** Undefined while the mirror only awaits the source's schemas. */
  #source: SourceRegistry | undefined
  /** The revision of a built-in registry at the latest probe. */
  #revision = 0
  #isRequested = false
  /** True if the next round must compare the versions. */
  #isStale = false
  /** True if the latest comparison found that an id or a version may differ between the registries. */
  #hasConflict = false
  /** The id to ask for. Undefined until the versions have been compared. */
  #nextId: number | undefined
  #dueMs = -Infinity
  #configs: SchemaFindings & { readonly startMs: number; readonly durationMs: number } = {
    ...NO_FINDINGS,
    startMs: -Infinity,
    durationMs: 0
  }
  #promotionStartMs = -Infinity
  #retryUntilMs = -Infinity

  constructor(managed: Standby, boundary: ErrorBoundary) {
    this.#managed = managed
    this.#name = managed.mirror().name
    this.#rounds = createPacedTask(managed.deps.clock, boundary, ROUND_PAUSE_MS, () => this.#round())
    this.#probes = createPacedTask(managed.deps.clock, boundary, ROUND_PAUSE_MS, () => this.#probe())
    this.#rounds.startNow()
    this.#probes.startNow()
  }

  /** Copies the versions that the source has after this call. Warns if the configurations are older. */
  async sync(): Promise<SchemaFindings> {
    const { clock } = this.#managed.deps
    const startMs = clock.monotonicMs()
    this.#isRequested = true
    const found = await this.#rounds.run()
    if (found.schemaDifferences === undefined || this.#configs.startMs >= startMs) return found
    const age = durationText(Math.ceil(clock.monotonicMs() - this.#configs.startMs))
    const text = `configuration changes of the last ${age} may be missing`
    return withFindings(found, {
      warnings: [schemaProblem(text)],
      schemaDifferences: [schemaDifference('unknown', '', text)]
    })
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

  /** The promotion of a topic ends following by default, but does not replace the manager. */
  #hasEnded(): boolean {
    const { awaitsSchemas, registry } = this.#managed.mirror()
    return registry === undefined && awaitsSchemas !== true
  }

  async #round(): Promise<SchemaFindings> {
    const previous = this.findings.problems[0]?.message
    try {
      if (this.#hasEnded()) this.findings = NO_FINDINGS
      else await this.#compare()
    } catch (error) {
      if (!(error instanceof WeirError)) throw error
      const isTransient = isRetriable(error.code) || error.name === 'UNKNOWN_SERVER_ERROR'
      const { hint = 'retry', message } = error.fault()
      const text = hint === 'retry' ? message : `${message}; ${hint}`
      // The comparison of the clusters reports what a mirror that does not follow cannot read.
      const isLocked = this.#managed.deps.image().mirrors.get(this.#name)?.registry !== undefined
      this.findings = isLocked ? { problems: [schemaProblem(text, !isTransient)], warnings: [] } : NO_FINDINGS
      this.#isStale = true
    }
    const reason = this.findings.problems[0]?.message
    if (reason !== undefined && reason !== previous && !this.#closing.signal.aborted) {
      this.#managed.deps.logger.warn('mirror cannot follow the schema registry completely, retrying', { reason })
    }
    return this.findings
  }

  async #compare(): Promise<void> {
    const { deps } = this.#managed
    const { clock } = deps
    const startMs = clock.monotonicMs()
    const isRequested = this.#isRequested
    const isDue = startMs >= this.#dueMs || this.#configs.startMs < this.#promotionStartMs
    if (!isRequested && !isDue && !this.#isStale) return
    this.#isRequested = this.#isStale = false
    const source = (this.#source ??= await this.#open())
    const isUnconfirmed = source !== undefined && this.#managed.mirror().checksRegistry === true
    const obstacle = isUnconfirmed ? await confirmFollowing(this.#managed, source) : undefined
    if (source === undefined || obstacle !== undefined) {
      this.findings = obstacle ? { problems: [obstacle], warnings: [] } : NO_FINDINGS
      this.#promotionStartMs = -Infinity
      return this.#scheduleAfter(startMs)
    }
    const pass = await passVersions(deps, source, {
      isReplica: true,
      equivalents: this.#equivalents,
      signal: this.#closing.signal
    })
    this.#hasConflict = pass.run.result.problems.some(({ code }) => code === 'conflict')
    this.#nextId = Math.max(this.#nextId ?? 0, pass.lastId + 1)
    if (isDue || ((isRequested || source.call !== undefined) && this.#configs.durationMs <= QUICK_CONFIGS_MS)) {
      const configsStartMs = clock.monotonicMs()
      const found = findingsOf(await passConfigs(deps, pass))
      this.#configs = { ...found, startMs: configsStartMs, durationMs: clock.monotonicMs() - configsStartMs }
      this.#scheduleAfter(startMs)
    }
    const found = withFindings(findingsOf(pass.run), this.#configs)
    this.findings = withFindings(found, { schemaDifferences: hiddenDifferences(pass.summary) })
  }

  #scheduleAfter(startMs: number): void {
    const endMs = this.#managed.deps.clock.monotonicMs()
    this.#dueMs = endMs + Math.min(COMPARISON_PAUSE_MS + PAUSE_FACTOR * (endMs - startMs), COMPARISON_PAUSE_MS_MAX)
  }

  /** Resolves with undefined if a standby cannot start to follow yet. */
  async #open(): Promise<SourceRegistry | undefined> {
    if (this.#managed.mirror().awaitsSchemas === true && !(await startFollowing(this.#managed))) return undefined
    const { registry } = this.#managed.mirror()
    return registry && openSourceRegistry(this.#managed.source, registry, this.#closing.signal)
  }

  async #probe(): Promise<void> {
    try {
      if (!this.#hasEnded() && (await this.#mayHaveChanged())) await this.#copyNewIds()
    } catch (error) {
      if (!(error instanceof WeirError)) throw error
      // The comparison reports the failure if it lasts.
      this.#isStale = true
    }
  }

  async #mayHaveChanged(): Promise<boolean> {
    const { registry = SOURCE_REGISTRY } = this.#managed.mirror()
    if (registry.url !== SOURCE_REGISTRY.url) return true
    const previous = this.#revision
    this.#revision = await readRevision(callerOf(this.#managed.source))
    if (this.#revision === previous) return false
    this.#isStale ||= (this.findings.schemaVersions ?? 0) <= SMALL_REGISTRY_VERSIONS
    return true
  }

  async #copyNewIds(): Promise<void> {
    const source = this.#source?.schemas
    if (source === undefined || this.#nextId === undefined) return
    const { builtinRegistry, copyId, unlessMissing } = await loadRegistryClient()
    const target = builtinRegistry(this.#managed.deps.callRegistry)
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
  }
}
