// Keeps this cluster's schema registry equal to the source's. The REST API has no change feed, so most rounds only ask
// for the id after the highest one, and the registries are compared when it exists, at intervals and on request.

import { isRetriable, weirError, WeirError } from '../../../src/base/error-code.ts'
import type { ErrorBoundary } from '../../../src/error-boundary.ts'
import type { ManagedMirror } from '../manager/managed-mirror.ts'
import { mergeFindings, NO_FINDINGS, type Findings } from '../manager/problems.ts'
import { Rounds } from '../manager/rounds.ts'
import type { ExternalRegistry } from './registry-client.ts'
import { findingsOf, openSourceRegistry, schemaProblem, type SchemaFindings } from './source-registry.ts'

const PROBE_PAUSE_MS = 1_000
const COMPARISON_PAUSE_MS = 30_000
/** A periodic comparison also waits this many times as long as the configurations took. */
const PAUSE_FACTOR = 10
/** If the configurations take longer than this, only periodic comparisons include them, so that requests can finish. */
const QUICK_CONFIGS_MS = 3_000
const ID_MAX = 2 ** 31 - 1

export class SchemaFollower {
  /** The result of the latest round. */
  findings: SchemaFindings = NO_FINDINGS
  readonly #managed: Pick<ManagedMirror, 'deps' | 'mirror'>
  readonly #rounds: Rounds<SchemaFindings>
  readonly #equivalents = new Map<string, string>()
  readonly #closing = new AbortController()
  #source: ExternalRegistry | undefined
  #isRequested = false
  /** The id to ask for. Undefined unless the latest round has finished. */
  #nextId: number | undefined
  #dueMs = -Infinity
  #configs: Findings & { readonly durationMs: number } = { ...NO_FINDINGS, durationMs: 0 }

  constructor(managed: Pick<ManagedMirror, 'deps' | 'mirror'>, boundary: ErrorBoundary) {
    this.#managed = managed
    this.#rounds = new Rounds(managed.deps.clock, boundary, PROBE_PAUSE_MS, () => this.#round())
    this.#rounds.start()
  }

  /** Copies the versions that the source has after this call. */
  sync(): Promise<SchemaFindings> {
    this.#isRequested = true
    return this.#rounds.run()
  }

  close(): void {
    this.#closing.abort(weirError('NOT_COORDINATOR', 'the mirror or its manager has changed', 'retry'))
    this.#rounds.stop()
  }

  async #round(): Promise<SchemaFindings> {
    const previous = this.findings.problems[0]?.message
    try {
      await this.#follow()
    } catch (error) {
      if (!(error instanceof WeirError)) throw error
      const isTransient = isRetriable(error.code) || error.name === 'UNKNOWN_SERVER_ERROR'
      const { hint = 'retry', message } = error.fault()
      const text = hint === 'retry' ? message : `${message}; ${hint}`
      this.findings = { problems: [schemaProblem(text, !isTransient)], warnings: [] }
      this.#nextId = undefined
    }
    const reason = this.findings.problems[0]?.message
    if (reason !== undefined && reason !== previous && !this.#closing.signal.aborted) {
      this.#managed.deps.logger.warn('mirror cannot follow the schema registry completely, retrying', { reason })
    }
    return this.findings
  }

  async #follow(): Promise<void> {
    const { builtinRegistry, copyConfigs, CopyRun, copyVersions } = await import('./registry-client.ts')
    const { callRegistry, clock } = this.#managed.deps
    const { registry } = this.#managed.mirror()
    const source = (this.#source ??= await openSourceRegistry(registry!, this.#closing.signal))
    const [isRequested, isDue] = [this.#isRequested, clock.monotonicMs() >= this.#dueMs]
    this.#isRequested = false
    if (!isRequested && !isDue && !(await this.#hasNewId(source))) return
    const target = builtinRegistry(callRegistry)
    const options = { source, target, isReplica: true, equivalents: this.#equivalents, signal: this.#closing.signal }
    const versions = new CopyRun(options)
    const copied = await copyVersions(versions)
    if (isDue || (isRequested && this.#configs.durationMs <= QUICK_CONFIGS_MS)) {
      const [configs, startMs] = [new CopyRun(options), clock.monotonicMs()]
      await copyConfigs(configs, copied)
      this.#configs = { ...findingsOf(configs.result), durationMs: clock.monotonicMs() - startMs }
      this.#dueMs = clock.monotonicMs() + COMPARISON_PAUSE_MS + PAUSE_FACTOR * this.#configs.durationMs
    }
    const found = findingsOf(versions.result)
    this.findings = { ...found, ...mergeFindings([found, this.#configs]) }
    this.#nextId = Math.max(this.#nextId ?? 0, copied.lastId + 1)
  }

  async #hasNewId(source: ExternalRegistry): Promise<boolean> {
    if (this.#nextId === undefined) return true
    const { unlessMissing } = await import('./registry-client.ts')
    // A registry with ACLs may deny an id that does not exist.
    if (this.#nextId > ID_MAX || !(await unlessMissing(source.getSchema(this.#nextId), [403, 404]))) return false
    // An id that no listing has must not cause a comparison in every round.
    this.#nextId++
    return true
  }
}
