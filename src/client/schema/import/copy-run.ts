// What the steps of one pass over two registries share: their options, and the result that they build.

import { SchemaRegistryError } from '../registry-error.ts'
import type { SchemaRegistry } from '../registry-types.ts'
import type { ImportOptions, ImportProblem } from './import-types.ts'

const CONCURRENT_REQUESTS = 8
const SUBJECT_CHARS_MAX = 300
/** These statuses concern one request. After any other failure, the next request would fail too. */
const REJECTIONS: ReadonlySet<number> = new Set([400, 403, 404, 409, 413, 422])

export interface CopyOptions extends ImportOptions {
  readonly source: SchemaRegistry
  readonly target: SchemaRegistry
  /** If true, the target is a replica, and loses what the source does not have. Otherwise its own content stays. */
  readonly isReplica: boolean
  /**
   * True if a mirror reads a Weir cluster's built-in registry. That has no key registry either, and after a failover it
   * may lack schemas that only the target has.
   */
  readonly isPeer?: boolean
  /** The fields that are set in the target's global configuration. A response does not tell them from defaults. */
  readonly targetGlobalFields?: readonly string[] | undefined
  /** Called before each registration. */
  readonly prepareTarget?: () => Promise<void>
  /** Yields to the event loop. Versions that are the same need no request, so comparing many would block a broker. */
  readonly pause?: () => Promise<void>
  /** For each digest at the source, that of the same schema at the target. Keeping it saves requests in later passes. */
  readonly equivalents?: Map<string, string>
}

/** An empty subject stands for the whole registry. */
interface Scope {
  readonly subject: string
  readonly version?: number
}

export interface PendingChange extends Pick<ImportProblem, 'message' | 'subject'> {
  readonly kind: 'version' | 'deletion' | 'rules'
}

export class CopyRun {
  readonly options: CopyOptions
  readonly result = {
    subjects: 0,
    imported: 0,
    unchanged: 0,
    deleted: 0,
    levels: 0,
    problems: new Array<ImportProblem>(),
    warnings: new Array<ImportProblem>()
  }

  /** The problems because of which the target's producers run fewer rules than the source's. */
  readonly droppedRules = new Set<ImportProblem>()
  /** The subjects in whose configuration the run replaces or removes a value that the target has set. */
  readonly overwrittenConfigs = new Set<string>()
  /** The subjects in which the run makes a soft-deleted version of the target live again. */
  readonly revivedSubjects = new Set<string>()
  /** What a dry run would have changed. It keeps the first change of each kind to each subject. */
  readonly pending = new Map<string, PendingChange>()

  constructor(options: CopyOptions) {
    this.options = options
  }

  fail(code: ImportProblem['code'], scope: Scope, text: string): void {
    this.result.problems.push(problemOf(code, scope, text))
  }

  failRules(code: ImportProblem['code'], scope: Scope, text: string): void {
    this.fail(code, scope, text)
    this.droppedRules.add(this.result.problems.at(-1)!)
  }

  postpone(kind: PendingChange['kind'], scope: Scope, text: string): void {
    const key = `${kind} ${scope.subject}`
    if (!this.pending.has(key)) this.pending.set(key, { ...problemOf('local', scope, text), kind })
  }

  warn(code: ImportProblem['code'], scope: Scope, text: string): void {
    this.result.warnings.push(problemOf(code, scope, text))
  }

  /** Runs `step`. If a registry rejects one of its requests, records a problem and resolves with undefined. */
  async attempt<T>(code: ImportProblem['code'], scope: Scope, step: () => Promise<T>): Promise<T | undefined> {
    this.options.signal?.throwIfAborted()
    try {
      return await step()
    } catch (error) {
      if (!(error instanceof SchemaRegistryError && REJECTIONS.has(error.status))) throw error
      this.fail(code, scope, error.fault().message)
      return undefined
    }
  }
}

function problemOf(code: ImportProblem['code'], { subject, version }: Scope, text: string): ImportProblem {
  const name = `subject ${JSON.stringify(subject.slice(0, SUBJECT_CHARS_MAX))}`
  const place = version === undefined ? name : `version ${version} of ${name}`
  return { code, subject, message: subject === '' ? text : `${place}: ${text}` }
}

/** Resolves with undefined if the registry responds with one of `statuses`. */
export async function unlessMissing<T>(
  request: Promise<T>,
  statuses: readonly number[] = [404]
): Promise<T | undefined> {
  try {
    return await request
  } catch (error) {
    if (error instanceof SchemaRegistryError && statuses.includes(error.status)) return undefined
    throw error
  }
}

/** Visits a few items at a time. After a failure, it rejects once no visit is running. */
export async function visitAll<T>(items: Iterable<T>, visit: (item: T) => Promise<unknown>): Promise<void> {
  const remaining = [...items].values()
  const errors: unknown[] = []
  const work = async () => {
    for (const item of remaining)
      if (errors.length === 0) await visit(item).catch((error: unknown) => errors.push(error))
  }
  await Promise.all(Array.from({ length: CONCURRENT_REQUESTS }, work))
  if (errors.length > 0) throw errors[0]
}
