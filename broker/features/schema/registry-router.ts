// Routes a request to the registry's coordinator and retries it during a failover. Before the first write there is no
// coordinator, and each broker responds for an empty registry.

import { deferred, withTimeout } from '../../../src/lib/base/async.ts'
import { err, errFrom, ok, valueOf, weirError } from '../../../src/lib/base/error-code.ts'
import { FEATURE_LEVELS, supports } from '../../../src/lib/base/features.ts'
import { coordinatorTopic } from '../../../src/lib/metadata/coordinator-topic.ts'
import { checkFeatureLevel } from '../../../src/lib/metadata/feature-level.ts'
import { SCHEMAS_TOPIC } from '../../../src/lib/metadata/topic-name.ts'
import type { Method, Random } from '../../../src/lib/ports.ts'
import type { BrokerCalls } from '../../cluster/broker-calls.ts'
import { retryAtCoordinator, type RoutedCaller } from '../../cluster/coordinator-routing.ts'
import type { CoordinatorRuntime } from '../../coordinator/runtime.ts'
import { callShardAsync } from '../../coordinator/shard-calls.ts'
import {
  admit,
  operationFor,
  OPERATIONS,
  rejectionResponse,
  type RegistryRequest,
  type RegistryResponse
} from './operations.ts'
import { RegistryShard, type RegistryCall, type RegistryLog } from './registry-shard.ts'
import { Rejection } from './rejection.ts'
import type { RegistryDependencies } from './request-scope.ts'
import type { RegistryRecord } from './schema-records.ts'
import { isFromMirror } from './settings.ts'

const TIMEOUT_MAX_MS = 60_000
export const PENDING_REQUESTS_MAX = 5_000
const PENDING_CHARACTERS_MAX = 32 * 1024 * 1024

const NOT_CREATED = `${SCHEMAS_TOPIC} has not been created yet`
const NO_LOG: RegistryLog = {
  awaitReplication: () => Promise.resolve(ok(undefined)),
  readBarrier: () => Promise.resolve(ok(undefined)),
  write: () => ({ isAppended: false, replication: Promise.resolve(err('COORDINATOR_NOT_AVAILABLE', NOT_CREATED)) })
}

export interface RegistryRouterDependencies extends RegistryDependencies {
  readonly brokerId: number
  readonly random: Random
  readonly brokerCalls: Pick<BrokerCalls, 'call'>
  readonly runtime: Pick<CoordinatorRuntime<RegistryRecord, RegistryShard>, 'findLoaded'>
  /** Waits until this broker has the active controller's metadata. Resolves with false if no controller responds. */
  catchUp(): Promise<boolean>
  createTopic(): Promise<void>
}

export class RegistryRouter {
  readonly #deps: RegistryRouterDependencies
  /** The calls in flight to other brokers. */
  readonly #forwarded = new Set<{ readonly leader: number; readonly reject: (error: Error) => void }>()
  #pendingRequests = 0
  #pendingCharacters = 0

  constructor(deps: RegistryRouterDependencies) {
    this.#deps = deps
  }

  /** Calls a method of the Schemas service. Rejects with a WeirError. */
  async call<Req, Res>(
    method: Method<Req, Res>,
    given: Req,
    { forwarded, principal, signal, timeoutMs }: RoutedCaller
  ): Promise<Res> {
    const operation = OPERATIONS.get(method.path)!
    const request =
      operation.kind === 'delete' ? this.#withRequestId(given as RegistryRequest) : (given as RegistryRequest)
    const caller = { forwarded, principal, signal, timeoutMs: Math.min(timeoutMs, TIMEOUT_MAX_MS) }
    const { metadata = '', ruleSet = '', text = '' } = request.schema ?? {}
    const release = this.#reserve(text.length + metadata.length + ruleSet.length)
    const current = () => operationFor(this.#deps.access, principal, method.path, request)
    try {
      // The broker that forwarded a request is responsible for retrying it.
      if (forwarded !== undefined) return (await this.#callLocal({ operation: current(), request, caller })) as Res
      return (await retryAtCoordinator(this.#deps, caller, (rest) =>
        this.#attempt({ operation: current(), request, caller: { ...caller, ...rest } })
      )) as Res
    } catch (error) {
      if (!(error instanceof Rejection)) throw error
      return rejectionResponse(operation, error) as Res
    } finally {
      release()
    }
  }

  /** Abandons the calls to a former coordinator, which may be frozen or unreachable and never respond. */
  metadataChanged(): void {
    for (const { leader, reject } of this.#forwarded) {
      if (leader !== this.#leader()) reject(unavailable('its coordinator has moved'))
    }
  }

  #withRequestId(request: RegistryRequest): RegistryRequest {
    if ((request.requestId ?? '') !== '') return request
    return { ...request, requestId: Array.from({ length: 4 }, () => this.#deps.random.uint32()).join('-') }
  }

  #reserve(characters: number): () => void {
    if (
      this.#pendingRequests >= PENDING_REQUESTS_MAX ||
      this.#pendingCharacters + characters > PENDING_CHARACTERS_MAX
    ) {
      throw unavailable(
        `${this.#pendingRequests} requests with ${this.#pendingCharacters} characters of schemas are waiting, ` +
          `the limits are ${PENDING_REQUESTS_MAX} and ${PENDING_CHARACTERS_MAX}`
      )
    }
    this.#pendingRequests++
    this.#pendingCharacters += characters
    return () => {
      this.#pendingRequests--
      this.#pendingCharacters -= characters
    }
  }

  /** Returns -1 if the partition has no leader, and undefined if there is no registry. */
  #leader(): number | undefined {
    const image = this.#deps.image()
    return !supports(image, 'schemaRegistry')
      ? undefined
      : coordinatorTopic(image, SCHEMAS_TOPIC)?.partitions[0]?.leader
  }

  async #attempt(call: RegistryCall): Promise<RegistryResponse> {
    // This broker may not have learned of the topic yet, and must not report its schemas as missing.
    if (this.#leader() === undefined && !(await this.#deps.catchUp())) {
      throw unavailable('no controller has confirmed that it is empty')
    }
    if (this.#leader() === undefined) {
      this.#checkWithoutTopic(call)
      if (call.operation.kind !== 'put') return valueOf(await new RegistryShard(NO_LOG, this.#deps).handle(call))
      await this.#deps.createTopic()
    }
    const leader = this.#leader()
    if (leader === undefined) throw unavailable(NOT_CREATED)
    if (leader < 0) throw unavailable(`${SCHEMAS_TOPIC} has no leader`)
    return leader === this.#deps.brokerId ? this.#callLocal(call) : this.#forward(leader, call)
  }

  #checkWithoutTopic({ caller: { principal }, operation, request }: RegistryCall): void {
    const { access, brokerId, config, image } = this.#deps
    admit(access, principal, operation, request)
    if (image().restore?.state === 'metadata') throw unavailable('the cluster is being restored')
    // A check against a registry that is off would call every schema compatible.
    if (operation.kind !== 'put' && operation.kind !== 'check') return
    if (config['schema.registry.listen'] === '' && !isFromMirror({ principal })) {
      throw new Rejection(
        'notPermitted',
        `the schema registry is not enabled on broker ${brokerId}; set schema.registry.listen`
      )
    }
    const tooOld = checkFeatureLevel(image(), FEATURE_LEVELS.schemaRegistry, 'the schema registry')
    if (tooOld !== undefined) throw new Rejection('notPermitted', `${tooOld.message}; ${tooOld.hint}`)
  }

  async #callLocal(call: RegistryCall): Promise<RegistryResponse> {
    const { runtime, timers } = this.#deps
    const { timeoutMs } = call.caller
    const result = callShardAsync(await runtime.findLoaded(''), (shard) => shard.handle(call), errFrom)
    const timeout = () =>
      weirError('REQUEST_TIMED_OUT', `the schema registry did not respond within ${Math.round(timeoutMs)} ms`, 'retry')
    return valueOf(await withTimeout(timers, result, Math.max(timeoutMs, 0), timeout))
  }

  async #forward(leader: number, { caller, operation, request }: RegistryCall): Promise<RegistryResponse> {
    const { promise, reject, resolve } = deferred<RegistryResponse>()
    const pending = { leader, reject }
    this.#forwarded.add(pending)
    this.#deps.brokerCalls.call(leader, operation.method, request, caller).then(resolve, reject)
    try {
      return await promise
    } finally {
      this.#forwarded.delete(pending)
    }
  }
}

function unavailable(reason: string): Error {
  return weirError('COORDINATOR_NOT_AVAILABLE', `the schema registry is unavailable: ${reason}`, 'retry')
}
