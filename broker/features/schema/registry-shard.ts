// The registry's coordinator. It runs each operation against the state, and responds once everything that the
// operation saw or wrote is committed.

import { auditChange } from '../../../src/lib/access/operation-audit.ts'
import { noop, SerialQueue } from '../../../src/lib/base/async.ts'
import {
  errFrom,
  fault,
  ok,
  valueOf,
  WeirError,
  weirError,
  type Fault,
  type Result
} from '../../../src/lib/base/error-code.ts'
import { getOrCreate } from '../../../src/lib/base/maps.ts'
import { principalText } from '../../../src/lib/base/principal.ts'
import { INTERNAL_ERROR } from '../../../src/lib/error-boundary.ts'
import { SCHEMAS_TOPIC } from '../../../src/lib/metadata/topic-name.ts'
import { InvalidSchemaError } from '../../../src/lib/schema/errors.ts'
import { ParserUnavailableError } from '../../../src/lib/schema/parser/port.ts'
import type { RoutedCaller } from '../../cluster/coordinator-routing.ts'
import type { Shard, ShardContext, ShardWrite } from '../../coordinator/shard.ts'
import { digestOf } from './fingerprint.ts'
import { idsWithGuid } from './guids.ts'
import { admit, rejectionResponse, type Operation, type RegistryRequest, type RegistryResponse } from './operations.ts'
import { RegistryState } from './registry-state.ts'
import { Rejection } from './rejection.ts'
import type { RegistryDependencies, RequestScope } from './request-scope.ts'
import { GLOBAL, type RegistryRecord } from './schema-records.ts'
import type { RegistryStandby } from './standby.ts'
import { TextBudget, type TextLease } from './text-budget.ts'

/** Keeps a batch below 1 MiB even with the longest subject. Only the deletion of a subject needs several batches. */
const BATCH_RECORDS = 500
/** With this many records, loading takes long enough to start the parser process at the same time. */
const WARM_PARSER_RECORDS = 5_000
export const SUBJECT_WAITERS_MAX = 100

export type RegistryLog = Pick<ShardContext<RegistryRecord>, 'awaitReplication' | 'readBarrier' | 'write'>

export interface RegistryCall {
  readonly operation: Operation
  readonly request: RegistryRequest
  readonly caller: Pick<RoutedCaller, 'principal' | 'signal' | 'timeoutMs'>
}

export class RegistryShard implements Shard<RegistryRecord> {
  state = new RegistryState()
  readonly metadataChanged = noop
  readonly #log: RegistryLog
  readonly #deps: RegistryDependencies
  readonly #standby: RegistryStandby | undefined
  readonly #locks = new Map<string, { readonly queue: SerialQueue; waiters: number }>()
  #phase: 'loading' | 'serving' | 'stopped' = 'loading'
  #replayed = 0
  readonly #texts = new TextBudget()
  /** Stays true if an append throws, after which the state may differ from the log. */
  #isAppending = false
  #unreadableOffset: number | undefined
  /** A new leader's log can end with records that are not committed yet. */
  #isLoadedLogCommitted = false
  /** The ids that were written since loading and may be uncommitted, each with the value of `#replayed` at the time. */
  readonly #uncommittedIds = new Map<number, number>()

  constructor(log: RegistryLog, deps: RegistryDependencies, standby?: RegistryStandby) {
    this.#log = log
    this.#deps = deps
    this.#standby = standby
  }

  async resume(): Promise<number | undefined> {
    const replayed = await this.#standby?.takeOver()
    this.state = replayed?.state ?? this.state
    return replayed?.offset
  }

  replay(record: RegistryRecord, offset: number): void {
    if (record.kind === 'unreadable') this.#unreadableOffset ??= offset
    else this.state.apply(record)
    if (++this.#replayed === WARM_PARSER_RECORDS) this.#deps.parser().warm()
    if (this.#phase === 'serving' && record.kind === 'schema') this.#uncommittedIds.set(record.id, this.#replayed)
  }

  start(): void {
    this.#phase = 'serving'
    const lost = this.state.dropOrphans()
    if (lost.length === 0) return
    this.#deps.logger.error('ignoring schema versions whose text was lost', { schemas: lost.length, firstId: lost[0]! })
  }

  stop(): void {
    this.#phase = 'stopped'
  }

  /** Rejects only if the shard must be reloaded. A schema that triggers a bug in a parser fails just its own request. */
  async handle(call: RegistryCall): Promise<Result<RegistryResponse>> {
    const writes: ShardWrite[] = []
    let result: Result<RegistryResponse>
    const { access } = this.#deps
    // Without users, requests for different subjects most likely come from different applications.
    const owner = access.isEnforced ? principalText(call.caller.principal) : (call.request.subject ?? GLOBAL)
    const lease = this.#texts.open(owner)
    try {
      const response = await this.#run(call, writes, owner, lease).catch((error: unknown) =>
        rejectionResponse(call.operation, asRejection(error))
      )
      await this.#awaitCommit(call, response, writes)
      result = ok(response)
    } catch (error) {
      if (this.#isAppending) throw error
      if (!(error instanceof WeirError)) this.#deps.onInternalError(error, { method: call.operation.method.path })
      result = errFrom(error instanceof WeirError ? error.fault() : INTERNAL_ERROR)
    } finally {
      lease.release()
    }
    if (writes.some(({ isAppended }) => isAppended) || (result.ok && result.value.error !== null))
      this.#audit(call, result)
    return result
  }

  async #run(call: RegistryCall, writes: ShardWrite[], owner: string, lease: TextLease): Promise<RegistryResponse> {
    const { caller, operation, request } = call
    const { access, clock } = this.#deps
    admit(access, caller.principal, operation, request)
    if (this.#unreadableOffset !== undefined) {
      // Skipping the record could give its id to another schema.
      throw new Rejection(
        'storeFailed',
        `${SCHEMAS_TOPIC} has a record that is not in the registry's format at offset ${this.#unreadableOffset}`
      )
    }
    const deadlineMs = clock.monotonicMs() + caller.timeoutMs
    const checkWanted = () => {
      if (this.#phase === 'stopped' || this.#isAppending)
        throw weirError('NOT_COORDINATOR', "the registry's coordinator has moved", 'retry')
      if (!caller.signal.aborted && clock.monotonicMs() < deadlineMs) return
      throw weirError(
        'REQUEST_TIMED_OUT',
        `the request did not finish within ${Math.round(caller.timeoutMs)} ms`,
        'retry'
      )
    }
    const receiptKey = receiptKeyOf(call)
    const scope: RequestScope = {
      ...this.#deps,
      state: this.state,
      principal: caller.principal,
      lease,
      requester: { owner, checkWanted },
      parser: () => {
        checkWanted()
        return this.#deps.parser()
      },
      write: (records, response) => {
        checkWanted()
        const receipts: RegistryRecord[] =
          receiptKey === undefined || records.length === 0
            ? []
            : [
                {
                  kind: 'receipt',
                  slot: this.state.nextReceiptSlot,
                  request: receiptKey,
                  response: JSON.stringify(response)
                }
              ]
        writes.push(...this.#append([...records, ...receipts]))
        return response
      }
    }
    if (operation.kind !== 'put' && operation.kind !== 'delete') return this.#read(call, scope)
    return await this.#withLock(request.subject ?? GLOBAL, async () => {
      const receipt = receiptKey === undefined ? undefined : this.state.receiptOf(receiptKey)
      return receipt === undefined
        ? await operation.run(scope, request)
        : (JSON.parse(receipt.response) as RegistryResponse)
    })
  }

  async #read({ operation, request }: RegistryCall, scope: RequestScope): Promise<RegistryResponse> {
    try {
      return await operation.run(scope, request)
    } catch (error) {
      // A former leader may not know the version that would authorize the request, and clients do not retry a denial.
      if (error instanceof WeirError && !error.retriable) valueOf(await this.#log.readBarrier())
      throw error
    }
  }

  *#append(records: readonly RegistryRecord[]): Generator<ShardWrite> {
    for (let start = 0; start < records.length; start += BATCH_RECORDS) {
      this.#isAppending = true
      const write = this.#log.write(records.slice(start, start + BATCH_RECORDS))
      this.#isAppending = false
      yield write
      if (!write.isAppended) return
    }
  }

  async #withLock<T>(subject: string, task: () => Promise<T>): Promise<T> {
    const lock = getOrCreate(this.#locks, subject, () => ({ queue: new SerialQueue(), waiters: 0 }))
    if (lock.waiters >= SUBJECT_WAITERS_MAX) {
      throw weirError(
        'COORDINATOR_NOT_AVAILABLE',
        `the limit of ${SUBJECT_WAITERS_MAX} requests that wait for one subject has been reached`,
        'retry'
      )
    }
    lock.waiters++
    try {
      return await lock.queue.run(task)
    } finally {
      if (--lock.waiters === 0) this.#locks.delete(subject)
    }
  }

  async #awaitCommit(
    { operation, request }: RegistryCall,
    { error }: RegistryResponse,
    writes: readonly ShardWrite[]
  ): Promise<void> {
    // A committed id never changes its meaning, so consumers get it even while writes cannot be replicated.
    const isImmutable = operation.kind === 'readId' && error === null
    if (isImmutable && this.#isLoadedLogCommitted) {
      const ids = request.guid === undefined ? [request.id!] : idsWithGuid(this.state, request.guid.toLowerCase())
      if (ids.length > 0 && !ids.some((id) => this.#uncommittedIds.has(id))) return
    }
    const replayed = this.#replayed
    // Followers do not replicate from a former leader, so a committed write needs no proof of leadership.
    const barrier = isImmutable || writes.length > 0 ? this.#log.awaitReplication() : this.#log.readBarrier()
    for (const { replication } of writes) valueOf(await replication)
    valueOf(await barrier)
    this.#isLoadedLogCommitted = true
    for (const [id, position] of this.#uncommittedIds) if (position <= replayed) this.#uncommittedIds.delete(id)
  }

  #audit({ caller, operation, request }: RegistryCall, result: Result<RegistryResponse>): void {
    if (operation.auditedAs === undefined) return
    const { requestId: _requestId, schema: _schema, subject, withRules: _withRules, ...fields } = request
    const { error, version } = result.ok ? result.value : { error: null, version: null }
    const rejection: Fault | undefined = error === null ? undefined : fault('INVALID_REQUEST', error.message)
    auditChange(this.#deps.access, caller.principal, operation.auditedAs, {
      name: subject,
      request: { ...fields, ...(version && { id: version.id, version: version.version }) },
      fault: result.ok ? rejection : result.fault
    })
  }
}

function receiptKeyOf({ caller, operation, request }: RegistryCall): string | undefined {
  const { requestId = '', subject } = request
  return requestId === ''
    ? undefined
    : digestOf([requestId, operation.method.path, subject, principalText(caller.principal)])
}

/** Throws if the error is not the request's fault. */
function asRejection(error: unknown): Rejection {
  if (error instanceof Rejection) return error
  if (error instanceof InvalidSchemaError) return new Rejection('invalidSchema', error.message)
  throw error instanceof ParserUnavailableError ? weirError('COORDINATOR_NOT_AVAILABLE', error.message, 'retry') : error
}
