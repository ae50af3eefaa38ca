// The client side of Queues.Work. It keeps a stream open to one broker, and opens another if that one fails or is silent.

import { deferred, noop } from '../../lib/base/async.ts'
import { every } from '../../lib/base/background-task.ts'
import { ErrorCode, WeirError, weirError } from '../../lib/base/error-code.ts'
import { backoffMs } from '../../lib/base/retry.ts'
import type { MessageStream } from '../../lib/ports.ts'
import type { Settlement, WorkOpen, WorkRequest, WorkResponse } from '../../lib/rpc/messages.ts'
import { methods } from '../../lib/rpc/protos.ts'
import { errorOf } from '../../lib/rpc/status-codec.ts'
import { CONCURRENCY_MAX, HEARTBEAT_MS, isTemporaryRefusal, RESPONSE_BYTES_MAX } from '../../lib/rpc/work-protocol.ts'
import { nodeTarget, type ClusterClient, type NodeTarget } from '../cluster/cluster-client.ts'
import { asWeirError, isRetriableError } from '../errors.ts'
import type { Lifetime } from '../lifetime.ts'
import { JobLedger, type JobEvents } from './job-ledger.ts'
import type { Handover } from './key-keeper.ts'

const RETRY_BACKOFF = { firstMs: 10, maxMs: 250 }
/** For a refusal that no failover ends, such as a full group or an expired token. */
const REFUSAL_BACKOFF = { firstMs: 100, maxMs: 2_000 }
/** How long a silent broker has to read that the worker has detached. */
const DETACH_TIMEOUT_MS = 30_000
const LOOKUP_TIMEOUT_MS = 2_000
/** Counting heartbeats instead of time means that a blocked event loop does not look like a silent broker. */
const UNANSWERED_HEARTBEATS_MAX = 5
/** The maximum time that a closing worker waits for its last jobs, and then for the broker to confirm that it has left. */
const LEAVE_TIMEOUT_MS = 1_000

type WorkStream = MessageStream<WorkRequest, WorkResponse>

export interface WorkEvents extends JobEvents {
  /** Returns the limit on unsettled jobs. */
  concurrency(): number
  joined(areSettingsApplied: boolean, acceptsLongDelays: boolean): void
  warning(error: WeirError): void
  failed(error: unknown): void
}

export class WorkConnection {
  readonly #cluster: ClusterClient
  readonly #lifetime: Lifetime
  #open: Omit<WorkOpen, 'claims' | 'concurrency'>
  readonly #events: WorkEvents
  readonly #jobs: JobLedger
  readonly #left = deferred<void>()
  #stream: WorkStream | undefined
  /** The address of the current stream, or of the last one. */
  #address = ''
  /** The limit that the broker was last told. */
  #concurrency = 0
  /** The heartbeats since the last response of any kind, and those that have not received their own, empty response. */
  #unanswered = 0
  #pendingHeartbeats = 0
  #onCaughtUp = noop
  #failures = 0
  #lastFailure = 'no response'
  #cancelOutageWarning: (() => void) | undefined
  #streams = 0
  #hasJoined = false
  #hasWarnedOfRefusal = false
  #isClosing = false
  #isBlameless = false
  #hasEnded = false

  constructor(
    cluster: ClusterClient,
    lifetime: Lifetime,
    member: Pick<WorkOpen, 'clientId' | 'group' | 'settings' | 'topics'>,
    events: WorkEvents
  ) {
    this.#cluster = cluster
    this.#lifetime = lifetime
    const memberId = cluster.ports.random.id()
    this.#open = { ...member, memberId, heartbeats: true, maxResponseBytes: RESPONSE_BYTES_MAX }
    this.#events = events
    this.#jobs = new JobLedger(lifetime, events)
    lifetime.onEnd(() => this.#takeStream()?.destroy('the worker has stopped'))
    every(this.#lifetime, HEARTBEAT_MS, () => this.#tick())
    this.#watchOutage()
    lifetime.soon(() => void this.#connect())
  }

  /** Sends settlements and the limit on unsettled jobs. While there is no stream, they wait for the next one. */
  send(settlements: readonly Settlement[]): void {
    for (const settlement of settlements) this.#jobs.settle(settlement)
    while (this.#stream !== undefined && !this.#hasEnded) {
      const settle = this.#jobs.takeSettlements(CONCURRENCY_MAX)
      const concurrency = this.#limit
      const isChanged = concurrency !== this.#concurrency
      if (settle.length === 0 && !isChanged) return
      this.#concurrency = concurrency
      this.#write(isChanged ? { settle, concurrency } : { settle })
    }
  }

  isHeld(id: number): boolean {
    return this.#jobs.isHeld(id)
  }

  /** Stops new jobs. If `isBlameless`, unfinished jobs cost no attempt, even if the process is killed. */
  startClosing(isBlameless: boolean): void {
    this.#isBlameless = isBlameless
    this.#isClosing = true
    this.#concurrency = 0
    this.#write({ concurrency: 0, closing: isBlameless })
  }

  get #limit(): number {
    return this.#isClosing ? 0 : Math.max(this.#events.concurrency() - this.#jobs.orphans, 0)
  }

  get #reconnects(): boolean {
    return !this.#hasEnded && !(this.#isClosing && this.#jobs.isEmpty)
  }

  #write(fields: Partial<WorkRequest>): void {
    this.#stream?.send({ open: null, settle: [], clockMs: Math.floor(this.#lifetime.clock.monotonicMs()), ...fields })
  }

  /** Resolves when everything has arrived that the broker sent before it read the last message, or after a timeout. */
  async catchUp(): Promise<void> {
    if (this.#stream === undefined) return
    const caughtUp = deferred<void>()
    this.#onCaughtUp = caughtUp.resolve
    this.#sendHeartbeat()
    this.#lifetime.after(LEAVE_TIMEOUT_MS, caughtUp.resolve)
    await this.#lifetime.within(caughtUp.promise)
  }

  /** Ends the stream. Resolves when the broker has released the unsettled jobs and left the group, or after a timeout. */
  async leave(reason: WeirError): Promise<void> {
    if (this.#isBlameless) this.#jobs.returnUnordered(reason)
    this.send([])
    if (this.#jobs.unsettledOrdered.length > 0) this.#write({ concurrency: 0, detach: true })
    this.#hasEnded = true
    if (this.#stream === undefined) return
    this.#stream.end()
    this.#lifetime.after(LEAVE_TIMEOUT_MS, () => this.#left.resolve())
    await this.#lifetime.within(this.#left.promise)
  }

  /** Call this once the worker has stopped. */
  handOver(isRunning: (id: number) => boolean): Handover {
    return {
      addresses: [...new Set([this.#address, ...this.#cluster.brokers.map(({ address }) => address)])],
      recipient: this.#cluster.anyBroker,
      jobs: this.#jobs.unsettledOrdered.filter(({ id }) => isRunning(id)),
      nextOpen: (claims) => ({ ...this.#open, concurrency: 0, streamNumber: ++this.#streams, claims })
    }
  }

  async #connect(): Promise<void> {
    try {
      const broker = await this.#lifetime.within(this.#chooseBroker())
      if (this.#reconnects && this.#lifetime.endError === undefined) this.#openStream(broker)
    } catch (error) {
      if (this.#lifetime.endError === undefined) this.#retryOrFail(error)
    }
  }

  /** Prefers the leader of a random partition, which spreads the workers and saves a hop between brokers. */
  async #chooseBroker(): Promise<NodeTarget> {
    const cluster = this.#cluster
    const pick = <T>(items: readonly T[]) =>
      items.length === 0 ? undefined : items[cluster.ports.random.below(items.length)]
    const request = { topics: [pick(this.#open.topics)!] }
    const deadlineMs = cluster.nowMs + LOOKUP_TIMEOUT_MS
    const { brokers, topics } = await cluster.callBroker(methods.data.getMetadata, request, deadlineMs)
    const others = brokers.filter(({ address, fenced }) => !fenced && address !== this.#address)
    const leader = pick(topics[0]?.partitions ?? [])?.leader
    const broker = others.find(({ id }) => id === leader) ?? pick(others) ?? pick(brokers)
    if (broker === undefined) throw weirError('NETWORK_EXCEPTION', 'the cluster has no brokers')
    return nodeTarget('broker', broker)
  }

  #openStream(broker: NodeTarget): void {
    const { address } = broker
    const stream = this.#cluster.openAt(broker, methods.queues.work)
    this.#stream = stream
    this.#address = address
    this.#unanswered = 0
    this.#pendingHeartbeats = 0
    this.#concurrency = this.#limit
    stream.handle({
      message: (response) => {
        if (stream === this.#stream) this.#onResponse(response)
      },
      end: () => {
        if (stream !== this.#stream) return
        if (!this.#hasEnded) stream.end()
        this.#onLost(weirError('NETWORK_EXCEPTION', `${address} closed the stream`))
      },
      close: (error) => {
        if (stream !== this.#stream) return
        this.#cluster.markSuspect(address)
        this.#onLost(asWeirError(error ?? weirError('NETWORK_EXCEPTION', `${address} closed the stream`)) as WeirError)
      }
    })
    const claims = this.#jobs.startStream()
    const open = { ...this.#open, concurrency: this.#concurrency, streamNumber: ++this.#streams, claims }
    this.#write({ open, closing: this.#isBlameless })
    this.send([])
  }

  #onResponse(response: WorkResponse): void {
    this.#unanswered = 0
    const error = errorOf(response.status)
    if (error !== undefined) return this.#abort(error)
    if (response.memberId !== '') {
      // A later stream must not revert the settings that have been changed since.
      this.#open = { ...this.#open, settings: undefined }
      this.#failures = 0
      this.#hasJoined = true
      this.#hasWarnedOfRefusal = false
      this.#cancelOutageWarning?.()
      this.#cancelOutageWarning = undefined
      this.#events.joined(response.settingsApplied === true, response.acceptsLongDelays === true)
    }
    if (isEmpty(response) && --this.#pendingHeartbeats === 0) this.#onCaughtUp()
    this.#jobs.receive(response)
    for (const status of response.warnings) this.#events.warning(errorOf(status)!)
  }

  #takeStream(): WorkStream | undefined {
    const stream = this.#stream
    this.#stream = undefined
    return stream
  }

  #abort(error: WeirError): void {
    const stream = this.#takeStream()
    this.#onLost(error)
    stream?.destroy(error.message)
  }

  /** Leaves a silent broker. If the stream just closed, a broker that was paused would take the worker for dead. */
  #detach(error: WeirError): void {
    this.#write({ concurrency: 0, detach: true })
    const stream = this.#takeStream()!
    stream.end()
    const unregister = this.#lifetime.onEnd(() => stream.destroy(error.message))
    this.#lifetime.after(DETACH_TIMEOUT_MS, () => {
      unregister()
      stream.destroy(error.message)
    })
    this.#onLost(error)
  }

  #onLost(error: WeirError): void {
    this.#stream = undefined
    this.#onCaughtUp()
    if (this.#hasEnded) this.#left.resolve()
    this.#jobs.endStream(error)
    this.#retryOrFail(error)
  }

  #retryOrFail(error: unknown): void {
    if (!this.#reconnects) return
    const isRefusal = !isRetriableError(error)
    if (isRefusal) {
      if (!this.#isTemporary(error)) return this.#events.failed(asWeirError(error))
      if (!this.#hasWarnedOfRefusal) this.#events.warning(error)
      this.#hasWarnedOfRefusal = true
    }
    this.#lastFailure = (error as Error).message
    this.#watchOutage()
    const { random } = this.#cluster.ports
    const backoff = isRefusal ? REFUSAL_BACKOFF : RETRY_BACKOFF
    this.#lifetime.after(backoffMs(backoff, this.#failures++, random), () => void this.#connect())
  }

  /**
   * A token function that has worked before may be late with the next token. Other credentials never change. The
   * worker's own cluster may return to an address that another one has taken.
   */
  #isTemporary(error: unknown): error is WeirError {
    if (!(error instanceof WeirError)) return false
    if (error.code === ErrorCode.INCONSISTENT_CLUSTER_ID) return true
    const awaitsToken = this.#hasJoined && this.#cluster.renewsToken
    return isTemporaryRefusal(error.code) || (awaitsToken && error.code === ErrorCode.SASL_AUTHENTICATION_FAILED)
  }

  #watchOutage(): void {
    const { timeoutMs } = this.#cluster
    this.#cancelOutageWarning ??= this.#lifetime.after(timeoutMs, () => {
      const message = `the worker could not join group ${this.#open.group} within ${timeoutMs} ms: ${this.#lastFailure}`
      this.#events.warning(
        weirError('REQUEST_TIMED_OUT', message, 'run `weir cluster health` to see which nodes are down')
      )
    })
  }

  #sendHeartbeat(): void {
    this.#pendingHeartbeats++
    this.#write({})
  }

  #tick(): void {
    if (this.#stream === undefined || this.#hasEnded) return
    if (this.#unanswered++ < UNANSWERED_HEARTBEATS_MAX) return this.#sendHeartbeat()
    this.#cluster.markSuspect(this.#address)
    const silenceMs = UNANSWERED_HEARTBEATS_MAX * HEARTBEAT_MS
    this.#detach(weirError('REQUEST_TIMED_OUT', `${this.#address} did not respond within ${silenceMs} ms`))
  }
}

function isEmpty({ canceled, confirmed, failed, jobs, lost, memberId, renewed, warnings }: WorkResponse): boolean {
  return (
    memberId === '' && [confirmed, jobs, failed, lost, renewed, canceled, warnings].every(({ length }) => length === 0)
  )
}
