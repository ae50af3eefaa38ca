// The gRPC service that brokers call for registration, heartbeats, metadata, ISR changes and producer id blocks. A
// standby controller responds with NOT_CONTROLLER and the address of the active controller.

import { fault, WeirError, weirError, type Fault } from '../../src/lib/base/error-code.ts'
import { isPublished, publishedSettings } from '../../src/lib/config/broker-files.ts'
import { streamBoundary, type BoundaryDependencies } from '../../src/lib/error-boundary.ts'
import { nextDirectoryEpoch } from '../../src/lib/metadata/directory-epoch.ts'
import { checkItemCount } from '../../src/lib/metadata/item-limit.ts'
import { RECOVERY_GAP } from '../../src/lib/metadata/recovered-partition.ts'
import { stream, unary, type Clock, type Handler, type Logger, type MessageStream } from '../../src/lib/ports.ts'
import type {
  AlterPartitionsRequest,
  AlterPartitionsResponse,
  RegisterBrokerRequest,
  RegisterBrokerResponse,
  WatchRequest,
  WatchResponse
} from '../../src/lib/rpc/messages.ts'
import { okStatus, statusOf } from '../../src/lib/rpc/status-codec.ts'
import { methods } from '../../src/lib/rpc/protos.ts'
import type { ActiveController } from '../active-controller.ts'
import type { BrokerSessions } from '../failover/broker-sessions.ts'
import type { LoadReports } from '../balancing/load-reports.ts'
import type { LeaderRecovery } from '../failover/leader-recovery.ts'
import { PART_BYTES, type FeedPart, type FeedReader, type MetadataFeed } from '../metadata-feed.ts'
import { reportedRelease } from '../node-releases.ts'
import type { RaftDriver } from '../quorum/raft-driver.ts'
import { canStoreHostId, canTransferAny, isCurrentDirectory } from '../state/commands.ts'
import type { StrandedBrokers } from '../failover/stranded-brokers.ts'
import type { Timekeeper } from '../time/timekeeper.ts'

/** The maximum number of partitions in one request. */
const PARTITIONS_MAX = 10_000
/** The maximum number of settings in a heartbeat. A broker publishes only a few dozen known ones. */
const SETTINGS_MAX = 1_000
/** The maximum time that a controlled shutdown waits for the other brokers to learn the new leaders. */
const DRAIN_WAIT_MS = 2_000

export interface BrokerServiceDependencies extends BoundaryDependencies {
  readonly controller: ActiveController
  readonly sessions: BrokerSessions
  readonly leaderRecovery: LeaderRecovery
  readonly loadReports: LoadReports
  readonly stranded: StrandedBrokers
  readonly feed: MetadataFeed
  readonly timekeeper: Timekeeper
  readonly nodeId: number
  readonly clusterId: string
  readonly clock: Clock
  readonly logger: Logger
  /** The open broker streams. They are closed when this controller stops being active. */
  readonly brokerStreams: Set<BrokerStream>
  /** The recovery epoch. Metadata offsets below it belong to the quorum that was lost. */
  readonly recovery: { readonly epoch: number }
  readonly driver: Pick<RaftDriver, 'raft' | 'readBarrier'>
}

export function brokerService(deps: BrokerServiceDependencies): readonly Handler[] {
  const { controller } = deps
  deps.loadReports.onOverdue = () => {
    for (const brokerStream of deps.brokerStreams) brokerStream.askForLoad()
  }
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
      await deps.leaderRecovery.reportLogEnds(request)
      return { status: okStatus }
    }),
    unary(methods.brokerLink.reportMissingRecords, async (request) => {
      checkCount(request.reports)
      return { status: okStatus, recorded: await deps.leaderRecovery.reportMissingRecords(request) }
    }),
    unary(methods.brokerLink.reportLoad, (request) =>
      Promise.resolve().then(() => {
        if (!controller.isActive) throw new WeirError(controller.notController())
        deps.loadReports.receive(request)
        return { status: okStatus }
      })
    ),
    unary(methods.brokerLink.commitBackup, async (request) => {
      await controller.submit({ ...request, kind: 'commitBackup' })
      return {}
    }),
    unary(methods.brokerLink.markJobTopic, async ({ brokerId, brokerEpoch, topicId }) => {
      await controller.submit({ kind: 'markJobTopic', brokerId, brokerEpoch, topicId })
      return {}
    }),
    unary(methods.brokerLink.confirmJobMarks, async (request) => {
      await controller.submit({ ...request, kind: 'confirmJobMarks' })
      return {}
    }),
    unary(methods.brokerLink.recordJobLoss, async (request) => {
      await controller.submit({ ...request, kind: 'recordJobLoss' })
      return {}
    }),
    unary(methods.brokerLink.discardDeletedTopics, async ({ brokerId, brokerEpoch, topics }) => {
      checkItemCount(topics)
      await controller.submit({ kind: 'discardDeletedTopics', brokerId, brokerEpoch, topics })
      return {}
    }),
    unary(methods.brokerLink.storeMissedMarker, async ({ brokerId: _brokerId, topicId, ...marker }) => {
      await controller.submit({ kind: 'storeMissedMarker', topicId, marker })
      return {}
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
  if (!deps.controller.isActive) throw new WeirError(deps.stranded.redirect(brokerId, incarnationId))
  const { directoryEpoch, previousBrokerEpoch } = request
  const before = deps.controller.image.brokers.get(brokerId)
  const { brokerEpoch } = await deps.controller.submit({
    kind: 'registerBroker',
    clusterId,
    brokerId,
    incarnationId,
    address,
    httpAddress,
    kafkaAddress,
    rack,
    hostId: request.hostId,
    directoryId,
    directoryEpoch,
    previousBrokerEpoch,
    hasState: request.hasState,
    topicIds: request.topicIds,
    release: reportedRelease(request),
    responsive: deps.sessions.responsive(),
    isIdConnected: deps.sessions.isConnected(brokerId) && deps.sessions.hasRecentContact(brokerId),
    isIdConnecting: deps.sessions.isConnecting(brokerId),
    isIdInUse: deps.sessions.claim(brokerId, incarnationId, directoryEpoch)
  })
  if (before?.directoryId === directoryId && !isCurrentDirectory(before, request)) {
    const fields = { broker: brokerId, address, directoryEpoch, expectedEpoch: before.directoryEpoch }
    deps.logger.warn('broker registered with another copy of its data directory', fields)
  }
  deps.sessions.ensureSession(brokerId, brokerEpoch)
  for (const brokerStream of deps.brokerStreams) brokerStream.closeIfSuperseded(brokerId, brokerEpoch)
  return { status: okStatus, brokerEpoch, clusterId }
}

function checkCount(partitions: readonly unknown[]): void {
  if (partitions.length <= PARTITIONS_MAX) return
  throw weirError(
    'INVALID_REQUEST',
    `the request has ${partitions.length} partitions, but the limit is ${PARTITIONS_MAX}`,
    'split it into smaller requests'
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
    partitions: results.map(({ topicId, partition, fault: error, image }) => ({
      topicId,
      partition,
      status: statusOf(error),
      leaderEpoch: image?.leaderEpoch ?? -1,
      partitionEpoch: image?.partitionEpoch ?? -1,
      isr: image?.isr ?? [],
      eligible: image?.eligible ?? []
    }))
  }
}

/** The stream of one broker, which carries its heartbeats and the metadata feed. */
export class BrokerStream {
  readonly #deps: BrokerServiceDependencies
  readonly #stream: MessageStream<WatchResponse, WatchRequest>
  #broker: { readonly id: number; readonly epoch: number } | undefined
  #hostId: string | undefined
  #reader: FeedReader | undefined
  #ended = false
  /** True while a command or a read barrier for this broker is in flight. Only one runs at a time. */
  #submitting = false
  #shouldShutdown = false
  /** The index of the membership whose voters the broker has. The initial voters, at index 0, are never sent. */
  #membershipIndex = 0

  constructor(deps: BrokerServiceDependencies, incoming: MessageStream<WatchResponse, WatchRequest>) {
    this.#deps = deps
    this.#stream = incoming
  }

  start(): void {
    this.#stream.handle({
      message: (message) => {
        if (this.#ended) return
        if (this.#broker !== undefined) this.#heartbeat(message)
        else if (!this.#submitting) this.#open(message)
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

  /** Asks for the broker's load report if it is wanted, without waiting for a heartbeat. */
  askForLoad(): void {
    if (!this.#ended && this.#deps.loadReports.isWantedFrom(this.#broker!.id)) this.#sendHeartbeat()
  }

  /** A superseded process that kept receiving metadata would assume the leaderships of its successor. */
  closeIfSuperseded(brokerId: number, brokerEpoch: number): void {
    const { id, epoch } = this.#broker!
    if (id === brokerId && epoch < brokerEpoch) this.#rejectStale(id, epoch)
  }

  /** Closes the stream with NOT_CONTROLLER, which makes the broker reconnect to the active controller. */
  redirect(): void {
    this.#reject(this.#deps.controller.notController())
  }

  #open(message: WatchRequest): void {
    const { clusterId, controller, sessions, feed } = this.#deps
    const { brokerId, brokerEpoch, metadataOffset } = message
    if ((message.clusterId ?? clusterId) !== clusterId) {
      // The broker has registered with its own cluster, so it must keep running and try its other controllers.
      return this.#reject(fault('NOT_CONTROLLER', `this controller belongs to cluster ${clusterId}`))
    }
    if (!controller.isActive) {
      // A takeover would not help a broker that does not receive this standby's responses.
      if (message.previousStreamUnanswered === true) return this.redirect()
      return this.#reject(this.#deps.stranded.redirect(brokerId, message.incarnationId))
    }
    // Force the broker to restart. If it kept running, it would delete the replicas that are missing from the recovered
    // metadata. At startup, it moves those replicas aside instead.
    if (metadataOffset >= 0 && metadataOffset < this.#deps.recovery.epoch) {
      return this.#reject(
        fault(
          'INCONSISTENT_CLUSTER_ID',
          `the broker's metadata (offset ${metadataOffset}) predates the quorum recovery; restart the broker`
        )
      )
    }
    if (this.#hasLostMetadataOf(message)) return this.#rejectLostMetadata(message)
    const registered = controller.image.brokers.get(brokerId)
    // Brokers of earlier releases send no incarnation id.
    const isOtherProcess = message.incarnationId !== undefined && message.incarnationId !== registered?.incarnationId
    if (registered?.epoch !== brokerEpoch || isOtherProcess) return this.#rejectStale(brokerId, brokerEpoch)
    if (this.#isFromLaterTerm(message)) {
      // Usually this controller has been deposed. If a majority still confirms it, the quorum has lost that term.
      return this.#submitOnce(() =>
        this.#deps.driver.readBarrier().then(
          () => this.#rejectLostMetadata(message),
          () => this.redirect()
        )
      )
    }
    if (metadataOffset > feed.endOffset) {
      return this.#reject(
        fault(
          'INVALID_REQUEST',
          `the broker's metadata offset ${metadataOffset} is ahead of this controller's offset ${feed.endOffset}`,
          'reconnect to the active controller'
        )
      )
    }
    this.#broker = { id: brokerId, epoch: brokerEpoch }
    this.#hostId = message.hostId
    this.#deps.brokerStreams.add(this)
    sessions.ensureSession(brokerId, brokerEpoch)
    sessions.connected(brokerId, brokerEpoch)
    sessions.setRelease(brokerId, brokerEpoch, reportedRelease(message))
    sessions.storage(brokerId, brokerEpoch, message)
    this.#reader = feed.open(metadataOffset, (part) => this.#send(part), message.acceptsParts ? PART_BYTES : Infinity)
    this.#recordReports(message)
    if (!this.#reader.pump()) this.#sendHeartbeat()
  }

  /** True if this controller's log cannot contain the entry that an earlier controller sent to the broker. */
  #hasLostMetadataOf({ controllerEpoch = -1, metadataOffset }: WatchRequest): boolean {
    const { controller, driver, feed } = this.#deps
    if (controllerEpoch <= 0 || controllerEpoch >= controller.leadership.term) return false
    return metadataOffset > feed.endOffset || (driver.raft.termAt(metadataOffset) ?? 0) > controllerEpoch
  }

  /** The far higher terms of a recovered quorum do not count, because this controller is then the outdated node. */
  #isFromLaterTerm({ controllerEpoch = -1 }: WatchRequest): boolean {
    const lead = controllerEpoch - this.#deps.controller.leadership.term
    return lead > 0 && lead < RECOVERY_GAP / 2
  }

  #rejectLostMetadata({ brokerId, metadataOffset }: WatchRequest): void {
    this.#deps.logger.error('broker has metadata that the quorum has lost', { broker: brokerId, metadataOffset })
    this.#reject(
      fault(
        'INCONSISTENT_CLUSTER_ID',
        `the quorum has lost metadata that this broker has (offset ${metadataOffset}), probably because the disk of ` +
          'a controller was rolled back; stop all nodes and run `weir quorum recover`'
      )
    )
  }

  #heartbeat(message: WatchRequest): void {
    const { controller, sessions } = this.#deps
    const { id, epoch } = this.#broker!
    if (!controller.isActive) return this.redirect()
    const broker = controller.image.brokers.get(id)
    if (broker?.epoch !== epoch) return this.#rejectStale(id, epoch)
    const settings = message.file?.settings.length ?? 0
    if (settings > SETTINGS_MAX) {
      return this.#reject(
        fault('INVALID_REQUEST', `too many settings in a heartbeat: ${settings} (limit ${SETTINGS_MAX})`)
      )
    }
    sessions.heartbeat(id, epoch, message.metadataOffset, message.missesResponses)
    if (message.echoedClockMs !== undefined) {
      sessions.recordRoundTrip(id, epoch, this.#deps.clock.monotonicMs() - message.echoedClockMs)
    }
    sessions.storage(id, epoch, message)
    sessions.moves.heartbeat(id, message)
    this.#recordReports(message)
    const hostId = this.#hostId
    const { directoryEpoch } = message
    const own = { brokerId: id, brokerEpoch: epoch }
    const file = message.file && publishedSettings(message.file.settings.map(({ key, value }) => [key, value]))
    if (message.wantFence) {
      const origin = { cause: 'data-directory-failed' } as const
      if (!broker.fenced) this.#submitOnce(() => controller.submit({ kind: 'fenceBroker', ...own }, '', origin))
    } else if (directoryEpoch === nextDirectoryEpoch(broker) && (!broker.fenced || this.#shouldShutdown)) {
      this.#submitOnce(() => controller.submit({ kind: 'recordDirectoryEpoch', ...own, directoryEpoch }))
    } else if (message.wantShutdown) {
      sessions.shuttingDown(id, epoch)
      if (!this.#shouldShutdown) this.#submitOnce(() => this.#drain(id))
    } else if (file && !isPublished(controller.image, id, file)) {
      // This comes before unfencing, so that the broker never serves a partition without its topic defaults.
      this.#submitOnce(() => controller.submit({ kind: 'publishBrokerFile', ...own, file }))
    } else if (hostId !== broker.hostId && canStoreHostId(controller.image, hostId)) {
      this.#submitOnce(() => controller.submit({ kind: 'publishHostId', ...own, hostId }))
    } else if (broker.fenced && message.metadataOffset >= epoch && !message.missesResponses) {
      this.#submitOnce(() => controller.submit({ kind: 'unfenceBroker', ...own, directoryEpoch }))
    }
    if (!this.#reader!.pump()) this.#sendHeartbeat()
  }

  #recordReports(message: WatchRequest): void {
    const { sessions } = this.#deps
    const { id, epoch } = this.#broker!
    this.#deps.timekeeper.receiveFromBroker(id, message.clock ?? undefined)
    for (const unreachable of message.unreachable) sessions.unreachable(unreachable, id)
    sessions.setDisconnectedPeers(id, epoch, message.disconnected)
    sessions.setSuspectedPeers(id, epoch, message.suspected?.brokers ?? [])
  }

  /**
   * Performs a controlled shutdown by moving leadership away from the broker. The broker is told to shut down once no
   * more leaderships can be moved and the other brokers have learned the new leaders.
   */
  async #drain(brokerId: number): Promise<void> {
    const { controller, sessions } = this.#deps
    const { remaining } = await controller.submit({ kind: 'drainBroker', brokerId }, '', {
      cause: 'controlled-shutdown'
    })
    if (remaining > 0 && canTransferAny(controller.image, brokerId)) return
    const others = [...controller.image.brokers.values()].filter(({ id, fenced }) => id !== brokerId && !fenced)
    await sessions.waitForOffset(
      controller.image.offset,
      others.map(({ id }) => id),
      DRAIN_WAIT_MS
    )
    this.#shouldShutdown = true
    if (!this.#ended) this.#sendHeartbeat()
  }

  #submitOnce(operation: () => Promise<unknown>): void {
    if (this.#submitting) return
    this.#submitting = true
    const boundary = streamBoundary(this.#deps, methods.brokerLink.watch.path, this.#stream)
    boundary.spawn(
      operation()
        .catch((error: unknown) => {
          if (!(error instanceof WeirError)) throw error
          this.#deps.logger.debug('broker state change rejected', {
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

  // ---- responses ------------------------------------------------------------------------------------------

  #send(part: FeedPart): boolean {
    return this.#stream.send(this.#response(part))
  }

  /**
   * Sends an empty batch as a heartbeat. The heartbeat shows that this controller is alive, and tells the broker
   * whether it is fenced. No heartbeat is sent while the stream is under backpressure from earlier batches.
   */
  #sendHeartbeat(): void {
    if (this.#reader!.blocked) return
    const at = this.#reader!.cursor
    this.#send({ fromOffset: at, toOffset: at, image: false, records: [], recordsBefore: 0, hasMore: false })
  }

  #response(part: FeedPart): WatchResponse {
    const { controller, nodeId, sessions } = this.#deps
    const broker = controller.image.brokers.get(this.#broker!.id)
    const suspects = sessions.suspectDisks()
    const suspectedBy = sessions.suspectedBy(this.#broker!.id)
    return {
      controllerEpoch: controller.leadership.term,
      controllerId: nodeId,
      status: okStatus,
      ...part,
      shouldShutdown: this.#shouldShutdown,
      ...(this.#deps.loadReports.isWantedFrom(this.#broker!.id) && { wantsLoad: true }),
      ...(sessions.isEpochClaimed(this.#broker!.id, broker?.directoryEpoch) && { wantsDirectoryEpoch: true }),
      fenced: broker?.fenced ?? true,
      clockMs: Math.floor(this.#deps.clock.monotonicMs()),
      time: this.#deps.timekeeper.stamp.time,
      maxHeartbeatIntervalMs: sessions.maxHeartbeatIntervalMs,
      ...(suspects.length > 0 && { suspectDisks: { brokers: suspects } }),
      ...(suspectedBy.length > 0 && { suspectedBy: { brokers: suspectedBy } }),
      ...this.#changedVoters()
    }
  }

  #changedVoters(): Pick<WatchResponse, 'voters'> {
    const { index, members } = this.#deps.driver.raft.committedMembership
    if (index === this.#membershipIndex) return {}
    this.#membershipIndex = index
    return { voters: { endpoints: members.filter(({ voter }) => voter).map(({ id, address }) => ({ id, address })) } }
  }

  #rejectStale(brokerId: number, brokerEpoch: number): void {
    this.#reject(
      fault('STALE_BROKER_EPOCH', `broker epoch ${brokerEpoch} of broker ${brokerId} is stale`, 'register again')
    )
  }

  #reject(reason: Fault): void {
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
