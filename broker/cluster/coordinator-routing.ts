// Routes a group or transaction request to its coordinator, so that a client can send the request to any broker.

import { sleep } from '../../src/lib/base/async.ts'
import { errFrom, ErrorCode, fault, ok, WeirError, weirError, type Result } from '../../src/lib/base/error-code.ts'
import { backoffMs, retry } from '../../src/lib/base/retry.ts'
import { coordinatorTopic } from '../../src/lib/metadata/coordinator-topic.ts'
import type { MetadataImage } from '../../src/lib/metadata/image.ts'
import type { Caller, Clock, Method, Random, Timers } from '../../src/lib/ports.ts'
import type { BrokerCalls, BrokerCaller } from './broker-calls.ts'
import type { InternalTopics } from './internal-topic-creator.ts'
import { coordinatorPartition } from '../coordinator/coordinator-location.ts'

const RETRY_BACKOFF = { firstMs: 5, maxMs: 100 }
/** The errors after which the coordinator is looked up again and the call is retried. */
const COORDINATOR_ERRORS: ReadonlySet<number> = new Set([
  ErrorCode.NOT_COORDINATOR,
  ErrorCode.COORDINATOR_NOT_AVAILABLE,
  ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
  ErrorCode.NETWORK_EXCEPTION
])

export interface CoordinatorRoutingDependencies {
  readonly brokerId: number
  readonly clock: Clock
  readonly timers: Timers
  readonly random: Random
  readonly brokerCalls: BrokerCalls
  readonly internalTopics: InternalTopics
  image(): MetadataImage
}

export type RoutedCaller = Pick<Caller, 'forwarded' | 'principal' | 'signal' | 'timeoutMs'>

export interface CoordinatorCall<Req, Res> {
  readonly method: Method<Req, Res>
  readonly request: Req
  /** Handles the request on this broker. Throws a WeirError if the request fails. */
  readonly local: () => Promise<Res>
}

export class CoordinatorRouting {
  readonly #deps: CoordinatorRoutingDependencies
  readonly #topic: string

  /** `topic` is the internal topic in which the coordinators store their state. */
  constructor(deps: CoordinatorRoutingDependencies, topic: string) {
    this.#deps = deps
    this.#topic = topic
  }

  /** Returns the broker id of the coordinator of a group or transactional id. Creates the internal topic if needed. */
  async coordinatorOf(id: string): Promise<Result<number>> {
    await this.#deps.internalTopics.ensure(this.#topic)
    const leader = coordinatorPartition(this.#deps.image(), this.#topic, id)?.leader ?? -1
    if (leader >= 0) return ok(leader)
    return errFrom(
      fault(
        'COORDINATOR_NOT_AVAILABLE',
        `no coordinator is available for ${id}: its partition of ${this.#topic} has no leader`,
        'retry'
      )
    )
  }

  /**
   * Returns the ids of all brokers that lead a partition of the internal topic. Throws if a partition has no leader.
   */
  coordinators(): readonly number[] {
    const topic = coordinatorTopic(this.#deps.image(), this.#topic)
    const leaders = new Set(topic?.partitions.map(({ leader }) => leader))
    if (!leaders.has(-1)) return [...leaders]
    throw weirError('COORDINATOR_NOT_AVAILABLE', `some partitions of ${this.#topic} have no leader`, 'retry')
  }

  atCoordinator<Req, Res>(id: string, call: CoordinatorCall<Req, Res>, caller: Caller): Promise<Res> {
    // The broker that forwarded this request is responsible for retrying it.
    if (caller.forwarded !== undefined) return call.local()
    return this.retry(caller, async (callFor) => {
      const coordinator = await this.coordinatorOf(id)
      if (!coordinator.ok) throw new WeirError(coordinator.fault)
      return this.at(coordinator.value, call, callFor)
    })
  }

  at<Req, Res>(
    brokerId: number,
    { local, method, request }: CoordinatorCall<Req, Res>,
    callFor: BrokerCaller
  ): Promise<Res> {
    return brokerId === this.#deps.brokerId ? local() : this.#deps.brokerCalls.call(brokerId, method, request, callFor)
  }

  retry<T>(caller: Caller, attempt: (callFor: BrokerCaller) => Promise<T>): Promise<T> {
    return retryAtCoordinator(this.#deps, caller, attempt)
  }
}

/** Retries `attempt` after coordinator errors until the caller's deadline. A request may therefore be executed twice. */
export function retryAtCoordinator<T>(
  { clock, random, timers }: Pick<CoordinatorRoutingDependencies, 'clock' | 'random' | 'timers'>,
  caller: RoutedCaller,
  attempt: (callFor: BrokerCaller) => Promise<T>
): Promise<T> {
  const { principal, signal, timeoutMs } = caller
  const deadlineMs = clock.monotonicMs() + timeoutMs
  return retry({
    run: () => attempt({ principal, timeoutMs: deadlineMs - clock.monotonicMs() }),
    isRetriable: (error) => error instanceof WeirError && COORDINATOR_ERRORS.has(error.code),
    pause: (failures, error) => {
      const waitMs = backoffMs(RETRY_BACKOFF, failures, random)
      if (signal.aborted || clock.monotonicMs() + waitMs + RETRY_BACKOFF.maxMs > deadlineMs) throw error
      return sleep(timers, waitMs)
    }
  })
}
