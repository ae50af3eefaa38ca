// The gRPC service for brokers: registration, the stream of heartbeats and metadata, ISR changes, blocks of producer
// ids. A standby refuses with NOT_CONTROLLER and names the active controller.

import { fault, WeirError, weirError, type Fault } from '../../src/base/error-code.ts'
import { streamBoundary, type BoundaryDependencies } from '../../src/error-boundary.ts'
import { stream, unary, type Handler, type Logger, type MessageStream } from '../../src/ports.ts'
import type {
  AlterPartitionsRequest,
  AlterPartitionsResponse,
  RegisterBrokerRequest,
  RegisterBrokerResponse,
  WatchRequest,
  WatchResponse
} from '../../src/rpc/messages.ts'
import { okStatus, statusOf } from '../../src/rpc/status-codec.ts'
import { methods } from '../../src/rpc/protos.ts'
import type { ActiveController } from '../active-controller.ts'
import type { BrokerSessions } from '../broker-sessions.ts'
import { LogEndElections } from '../log-end-elections.ts'
import { PART_BYTES, type FeedPart, type FeedReader, type MetadataFeed } from '../metadata-feed.ts'
import { canTransferAny } from '../state/commands.ts'
import type { StrandedBrokers } from '../stranded-brokers.ts'

/** Most partitions in one request. */
const PARTITIONS_MAX = 10_000
/** Longest wait until the other brokers know the new leaders. */
const DRAIN_WAIT_MS = 2_000

export interface BrokerServiceDependencies extends BoundaryDependencies {
  readonly controller: ActiveController
  readonly sessions: BrokerSessions
  readonly stranded: StrandedBrokers
  readonly feed: MetadataFeed
  readonly nodeId: number
  readonly logger: Logger
  /** Open streams, which are ended when this controller stops being active. */
  readonly brokerStreams: Set<BrokerStream>
  /** Metadata offsets below `epoch` are those of a quorum that was lost. */
  readonly recovery: { readonly epoch: number }
}

export function brokerService(deps: BrokerServiceDependencies): readonly Handler[] {
  const { controller } = deps
  const elections = new LogEndElections(controller, deps.logger)
  return [
    unary(methods.brokerLink.register, (request) => register(deps, request)),
    stream(methods.brokerLink.watch, (incoming) => {
      new BrokerStream(deps, incoming).start()
    }),
    unary(methods.brokerLink.alterPartitions, (request) => alterPartitions(controller, request)),
    unary(methods.brokerLink.failReplicas, async ({ brokerId, brokerEpoch, replicas }) => {
      checkCount(replicas)
      return {
        status: okStatus,
        leaderEpochs: await controller.submit({ kind: 'failReplicas', brokerId, brokerEpoch, replicas })
      }
    }),
    unary(methods.brokerLink.reportLogEnds, async (request) => {
      checkCount(request.logEnds)
      await elections.report(request)
      return { status: okStatus }
    }),
    unary(methods.brokerLink.allocateProducerIds, async ({ brokerId, brokerEpoch }) => {
      const block = await controller.submit({ kind: 'allocateProducerIds', brokerId, brokerEpoch })
      return { status: okStatus, first: block.first, count: block.count }
    })
  ]
}

async function register(
  deps: BrokerServiceDependencies,
  request: RegisterBrokerRequest
): Promise<RegisterBrokerResponse> {
  const { clusterId, brokerId, incarnationId, address, httpAddress, kafkaAddress, rack, directoryId } = request
  if (!deps.controller.isActive) deps.stranded.redirected(brokerId, incarnationId)
  const { brokerEpoch } = await deps.controller.submit({
    kind: 'registerBroker',
    clusterId,
    brokerId,
    incarnationId,
    address,
    httpAddress,
    kafkaAddress,
    rack,
    directoryId,
    hasState: request.hasState,
    topicIds: request.topicIds
  })
  deps.sessions.started(brokerId, brokerEpoch)
  return { status: okStatus, brokerEpoch, clusterId }
}

function checkCount(partitions: readonly unknown[]): void {
  if (partitions.length <= PARTITIONS_MAX) return
  throw weirError(
    'INVALID_REQUEST',
    `${partitions.length} partitions in one request, at most ${PARTITIONS_MAX} are taken`,
    'split it'
  )
}

async function alterPartitions(
  controller: ActiveController,
  request: AlterPartitionsRequest
): Promise<AlterPartitionsResponse> {
  checkCount(request.partitions)
  const { brokerId, brokerEpoch, partitions } = request
  const results = await controller.submit({ kind: 'alterPartition', brokerId, brokerEpoch, partitions })
  return {
    status: okStatus,
    partitions: results.map(({ topicId, partition, fault: refused, image }) => ({
      topicId,
      partition,
      status: statusOf(refused),
      leaderEpoch: image?.leaderEpoch ?? -1,
      partitionEpoch: image?.partitionEpoch ?? -1,
      isr: image?.isr ?? []
    }))
  }
}

/** The stream of one broker, which carries its heartbeats and the metadata feed. */
export class BrokerStream {
  readonly #deps: BrokerServiceDependencies
  readonly #stream: MessageStream<WatchResponse, WatchRequest>
  #broker: { readonly id: number; readonly epoch: number } | undefined
  #reader: FeedReader | undefined
  #ended = false
  /** A command about this broker was submitted and is not done yet; only one runs at a time. */
  #submitting = false
  #shouldShutdown = false

  constructor(deps: BrokerServiceDependencies, incoming: MessageStream<WatchResponse, WatchRequest>) {
    this.#deps = deps
    this.#stream = incoming
  }

  start(): void {
    this.#stream.handle({
      message: (message) => {
        if (this.#ended) return
        if (this.#broker === undefined) this.#open(message)
        else this.#heartbeat(message)
      },
      drain: () => {
        this.#reader?.resume()
      },
      end: () => {
        this.#finish()
      },
      close: () => {
        this.#closed()
      }
    })
  }

  /** Ends the stream with NOT_CONTROLLER, so that the broker looks for the active controller. */
  redirect(): void {
    this.#refuse(this.#deps.controller.notController())
  }

  #open(message: WatchRequest): void {
    const { controller, sessions, feed } = this.#deps
    const { brokerId, brokerEpoch, metadataOffset } = message
    if (!controller.isActive) {
      this.#deps.stranded.redirected(brokerId, message.incarnationId)
      return this.redirect()
    }
    // A running broker would delete the replicas that the new quorum does not know. One that starts sets them aside.
    if (metadataOffset >= 0 && metadataOffset < this.#deps.recovery.epoch) {
      return this.#refuse(
        fault(
          'INCONSISTENT_CLUSTER_ID',
          `its metadata, at offset ${metadataOffset}, are from before the quorum was recovered: start it again`
        )
      )
    }
    const registered = controller.image.brokers.get(brokerId)
    // Brokers of earlier releases send no incarnation id.
    const isOtherProcess = message.incarnationId !== undefined && message.incarnationId !== registered?.incarnationId
    if (registered?.epoch !== brokerEpoch || isOtherProcess) return this.#refuseStale(brokerId, brokerEpoch)
    if (metadataOffset > feed.endOffset) {
      return this.#refuse(
        fault(
          'INVALID_REQUEST',
          `metadata offset ${metadataOffset} is ahead of ${feed.endOffset}`,
          'find the active controller again'
        )
      )
    }
    this.#broker = { id: brokerId, epoch: brokerEpoch }
    this.#deps.brokerStreams.add(this)
    sessions.started(brokerId, brokerEpoch)
    sessions.connected(brokerId, brokerEpoch)
    sessions.storage(brokerId, brokerEpoch, message)
    this.#reader = feed.open(metadataOffset, (part) => this.#send(part), message.acceptsParts ? PART_BYTES : Infinity)
    this.#recordReports(message)
    if (!this.#reader.pump()) this.#sendHeartbeat()
  }

  #heartbeat(message: WatchRequest): void {
    const { controller, sessions } = this.#deps
    const { id, epoch } = this.#broker!
    if (!controller.isActive) return this.redirect()
    const broker = controller.image.brokers.get(id)
    if (broker?.epoch !== epoch) return this.#refuseStale(id, epoch)
    sessions.heartbeat(id, epoch, message.metadataOffset, message.missesResponses)
    sessions.storage(id, epoch, message)
    this.#recordReports(message)
    const own = { brokerId: id, brokerEpoch: epoch }
    if (message.wantFence) {
      if (!broker.fenced) this.#submitOnce(() => controller.submit({ kind: 'fenceBroker', ...own }))
    } else if (message.wantShutdown) {
      this.#submitOnce(() => this.#drain(id))
    } else if (broker.fenced && message.metadataOffset >= epoch && !message.missesResponses) {
      this.#submitOnce(() => controller.submit({ kind: 'unfenceBroker', ...own }))
    }
    if (!this.#reader!.pump()) this.#sendHeartbeat()
  }

  #recordReports(message: WatchRequest): void {
    const { sessions } = this.#deps
    const { id, epoch } = this.#broker!
    for (const unreachable of message.unreachable) sessions.unreachable(unreachable, id)
    sessions.setDisconnectedPeers(id, epoch, message.disconnected)
  }

  /**
   * Moves the broker's leaderships away. Tells it to shut down once it leads nothing that another broker could take
   * over, and all other brokers know the new leaders.
   */
  async #drain(brokerId: number): Promise<void> {
    const { controller, sessions } = this.#deps
    const { remaining } = await controller.submit({ kind: 'drainBroker', brokerId })
    if (remaining > 0 && canTransferAny(controller.image, brokerId)) return
    const others = [...controller.image.brokers.values()].filter(({ id, fenced }) => id !== brokerId && !fenced)
    await sessions.whenAt(
      controller.image.offset,
      others.map(({ id }) => id),
      DRAIN_WAIT_MS
    )
    this.#shouldShutdown = true
    if (!this.#ended) this.#sendHeartbeat()
  }

  #submitOnce(act: () => Promise<unknown>): void {
    if (this.#submitting || this.#shouldShutdown) return
    this.#submitting = true
    const boundary = streamBoundary(this.#deps, methods.brokerLink.watch.path, this.#stream)
    boundary.spawn(
      act()
        .catch((error: unknown) => {
          if (!(error instanceof WeirError)) throw error
          this.#deps.logger.debug('decision about a broker not taken', {
            broker: this.#broker!.id,
            code: error.name,
            reason: error.message
          })
        })
        .finally(() => {
          this.#submitting = false
        })
    )
  }

  // ---- answers --------------------------------------------------------------------------------------------

  #send(part: FeedPart): boolean {
    return this.#stream.send(this.#response(part))
  }

  /**
   * Sends an empty batch, which shows that this controller is alive and whether the broker is fenced. Not needed while
   * earlier batches are still on their way.
   */
  #sendHeartbeat(): void {
    if (this.#reader!.blocked) return
    const at = this.#reader!.cursor
    this.#send({ fromOffset: at, toOffset: at, image: false, records: [], recordsBefore: 0, hasMore: false })
  }

  #response(part: FeedPart): WatchResponse {
    const { controller, nodeId } = this.#deps
    return {
      controllerEpoch: controller.leadership.term,
      controllerId: nodeId,
      status: okStatus,
      ...part,
      shouldShutdown: this.#shouldShutdown,
      fenced: controller.image.brokers.get(this.#broker!.id)?.fenced ?? true
    }
  }

  #refuseStale(brokerId: number, brokerEpoch: number): void {
    this.#refuse(
      fault(
        'STALE_BROKER_EPOCH',
        `broker epoch ${brokerEpoch} of broker ${brokerId} is not the current one`,
        'register again'
      )
    )
  }

  #refuse(reason: Fault): void {
    if (this.#ended) return
    this.#stream.send({
      controllerEpoch: this.#deps.controller.leadership.term,
      controllerId: this.#deps.nodeId,
      status: statusOf(reason),
      fromOffset: -1,
      toOffset: -1,
      image: false,
      records: [],
      fenced: true,
      shouldShutdown: false,
      recordsBefore: 0,
      hasMore: false
    })
    this.#finish()
  }

  #finish(): void {
    if (this.#ended) return
    this.#ended = true
    this.#release()
    this.#stream.end()
  }

  #closed(): void {
    this.#ended = true
    this.#release()
  }

  #release(): void {
    this.#reader?.close()
    this.#reader = undefined
    if (!this.#deps.brokerStreams.delete(this) || this.#broker === undefined) return
    this.#deps.sessions.disconnected(this.#broker.id, this.#broker.epoch)
  }
}
