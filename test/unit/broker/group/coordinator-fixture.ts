// A group coordinator on virtual time, with one in-memory partition of `__consumer_offsets` that survives a simulated
// failover.

import { OPEN_ACCESS, type Access } from '../../../../src/lib/access/authorizer.ts'
import { NODE, type Principal } from '../../../../src/lib/base/principal.ts'
import { expect } from 'chai'

import { err, ok, type Result } from '../../../../src/lib/base/error-code.ts'
import { TableBudget } from '../../../../src/lib/base/memory/table-budget.ts'
import { seededRandom } from '../../../../src/lib/base/seeded-random.ts'
import { COORDINATOR_POLICY } from '../../../../src/lib/metadata/coordinator-topic.ts'
import { MetadataDelta } from '../../../../src/lib/metadata/delta.ts'
import { EMPTY_IMAGE, type MetadataImage } from '../../../../src/lib/metadata/image.ts'
import type { MetadataRecord } from '../../../../src/lib/metadata/records.ts'
import { OFFSETS_TOPIC } from '../../../../src/lib/metadata/topic-name.ts'
import type { CoordinatorLog } from '../../../../broker/coordinator/shard.ts'
import { setBaseOffset } from '../../../../src/lib/records/batch.ts'
import { IdLimit } from '../../../../broker/coordinator/id-limit.ts'
import { CoordinatorRuntime } from '../../../../broker/coordinator/runtime.ts'
import {
  GroupCoordinator,
  type CommitTransaction,
  type GroupAdmission
} from '../../../../broker/group/group-coordinator.ts'
import { GroupShard } from '../../../../broker/group/group-shard.ts'
import { recordCodec } from '../../../../broker/group/group-record-codec.ts'
import type { GroupRecord } from '../../../../broker/group/group-records.ts'
import type {
  CommitRequest,
  GroupClient,
  LeavingMember,
  OffsetFetchRequest
} from '../../../../broker/group/requests.ts'
import type { GroupCoordinatorSettings } from '../../../../broker/group/group-settings.ts'
import type { ShareMembershipSettings } from '../../../../broker/group/share/share-settings.ts'
import { compileTopicPattern } from '../../../../broker/wiring/topic-pattern.ts'
import { failOnInternalError, FakeLogger, noMetrics } from '../../../support/fake-ports.ts'
import { FakeTime } from '../../../support/fake-time.ts'

const BROKER = 1
/** The maximum number of batches that one log read returns. */
const READ_BATCHES = 1_000

export const SHARE_SETTINGS: ShareMembershipSettings = {
  lockDurationMs: 30_000,
  deliveryCountLimit: 5,
  maxRecordLocks: 2_000,
  sessionTimeoutMs: 45_000,
  heartbeatIntervalMs: 5_000,
  autoOffsetReset: 'latest',
  isolation: 'uncommitted',
  canRenew: true,
  retryBackoffMs: 0,
  retryBackoffMaxMs: 300_000,
  deadLetterTopic: '',
  copiesDeadLetters: true,
  keepsDeadJobs: false,
  isDelayEnabled: false,
  isHoldEnabled: false,
  ordering: 'none',
  blocksKeyOnDead: false,
  maxWaitingRecords: 2_000_000,
  isPaused: false,
  rateLimit: undefined,
  assignmentIntervalMs: 0,
  membersMax: 200
}

export const SETTINGS: GroupCoordinatorSettings = {
  sessionTimeoutMinMs: 1_000,
  sessionTimeoutMaxMs: 600_000,
  initialRebalanceDelayMs: 0,
  membersMax: 1_000,
  connectionLossGraceMs: { kafka: -1, grpc: 200 },
  offsetsRetentionMs: 86_400_000,
  offsetsCheckIntervalMs: 600_000,
  metadataBytesMax: 4_096,
  overridesOf: () => ({}),
  shareSettingsOf: () => SHARE_SETTINGS,
  consumerSessionTimeoutMs: 45_000,
  consumerHeartbeatIntervalMs: 5_000,
  migrationPolicy: 'bidirectional'
}

/** A client whose connection can be lost. */
export class TestClient implements GroupClient {
  principal: Principal = { type: 'User', name: 'anonymous' }
  readonly clientId: string
  readonly protocol: GroupClient['protocol']
  readonly host = '127.0.0.1'
  isFranzGo = false
  readonly #connection = new AbortController()
  #hasReconnected = false

  constructor(clientId = 'client', protocol: GroupClient['protocol'] = 'kafka') {
    this.clientId = clientId
    this.protocol = protocol
  }

  get signal(): AbortSignal {
    return this.#connection.signal
  }
  hasReconnected(): boolean {
    return this.#hasReconnected
  }
  disconnect(reason?: Error): void {
    this.#connection.abort(reason)
  }
  reconnect(): void {
    this.#hasReconnected = true
  }
}

/** A group coordinator whose methods use the node's principal by default, for tests that do not cover authorization. */
class NodeGroupCoordinator extends GroupCoordinator {
  override leave(groupId: string, members: readonly LeavingMember[], principal = NODE) {
    return super.leave(groupId, members, principal)
  }
  override commit(request: CommitRequest, principal = NODE, transaction?: CommitTransaction) {
    return super.commit(request, principal, transaction)
  }
  override fetchOffsets(request: OffsetFetchRequest, principal = NODE) {
    return super.fetchOffsets(request, principal)
  }
  override list(principal = NODE) {
    return super.list(principal)
  }
  override describe(groupId: string, principal = NODE) {
    return super.describe(groupId, principal)
  }
  override delete(groupId: string, principal = NODE) {
    return super.delete(groupId, principal)
  }
}

export class CoordinatorFixture {
  readonly time = new FakeTime()
  readonly logger = new FakeLogger()
  /** The log of the only partition. */
  readonly batches: Uint8Array[] = []
  /** Set this to false to simulate a leader change that this broker has not noticed yet. */
  isStillLeader = true
  /** If true, every append fails. */
  rejectsWrites = false
  groupsMax = Infinity
  bytesMax = Infinity
  readonly tables = Object.assign(new TableBudget(2 ** 30), { limitBytes: () => this.bytesMax })
  /** Takes effect at the next failover. */
  batchBytesMax = Infinity
  /** A test must set this field before it commits offsets in a transaction. */
  admission: GroupAdmission | undefined
  /** While false, writes are appended but not replicated. */
  #replicates = true
  #waiting: (() => void)[] = []
  #image: MetadataImage = EMPTY_IMAGE
  #lost: (() => void) | undefined
  readonly #settings: GroupCoordinatorSettings
  readonly #access: Access
  #runtime: CoordinatorRuntime<GroupRecord, GroupShard>
  groups: NodeGroupCoordinator

  constructor(settings: Partial<GroupCoordinatorSettings> = {}, access = OPEN_ACCESS) {
    this.#access = access
    this.#settings = { ...SETTINGS, ...settings }
    this.#runtime = this.#newRuntime()
    this.groups = new NodeGroupCoordinator(this.#runtime, this.#access, () => this.admission, this.time, {
      fetchLogStarts: noLogStarts,
      awaitUndeletes: () => undefined
    })
    this.setTopic(OFFSETS_TOPIC, 1)
  }

  get image(): MetadataImage {
    return this.#image
  }

  async start(): Promise<this> {
    this.#runtime.lead(this.#partition())
    await this.time.settle()
    return this
  }

  /** Simulates a failover: a new coordinator loads the log. */
  async failOver(): Promise<void> {
    this.#lost?.()
    await this.time.settle()
    this.#runtime.close()
    this.#runtime = this.#newRuntime()
    this.groups = new NodeGroupCoordinator(this.#runtime, this.#access, () => this.admission, this.time, {
      fetchLogStarts: noLogStarts,
      awaitUndeletes: () => undefined
    })
    await this.start()
  }

  close(): void {
    this.#runtime.close()
  }

  #newRuntime(): CoordinatorRuntime<GroupRecord, GroupShard> {
    const limit = new IdLimit(
      {
        table: 'groups',
        tables: this.tables,
        error: 'GROUP_MAX_SIZE_REACHED',
        max: () => this.groupsMax,
        shards: () => this.#runtime.servingShards()
      },
      { clock: this.time, logger: this.logger }
    )
    return new CoordinatorRuntime({
      topic: OFFSETS_TOPIC,
      brokerId: BROKER,
      codec: recordCodec,
      clock: this.time,
      timers: this.time,
      random: seededRandom(this.batches.length + 1),
      logger: this.logger,
      metrics: noMetrics,
      writeTimeoutMs: 5_000,
      image: () => this.#image,
      onInternalError: failOnInternalError,
      newShard: (context) => new GroupShard(context, this.#settings, compileTopicPattern, this.#access, limit)
    })
  }

  #partition(): CoordinatorLog {
    const { batchBytesMax, batches } = this
    return {
      index: 0,
      leaderEpoch: 1,
      logStartOffset: 0,
      batchBytesMax,
      get logEndOffset() {
        return batches.length
      },
      read: (offset) =>
        Promise.resolve({
          bytes: Buffer.concat(batches.slice(offset, offset + READ_BATCHES)),
          nextOffset: Math.min(offset + READ_BATCHES, batches.length)
        }),
      append: (batch): Result<number> => {
        if (this.rejectsWrites) return err('NOT_ENOUGH_REPLICAS', 'too few in-sync replicas')
        if (batch.length > batchBytesMax) return err('RECORD_LIST_TOO_LARGE', 'the batch is too large')
        setBaseOffset(batch, 0, batches.length)
        return ok(batches.push(batch))
      },
      awaitReplicas: (_endOffset, wake) => {
        if (this.#replicates) wake(0)
        else
          this.#waiting.push(() => {
            wake(0)
          })
        return () => {
          /* Canceling is not needed, because a late wake-up is harmless. */
        }
      },
      confirmLeadership: () => Promise.resolve(this.isStillLeader),
      onLost: (lost) => {
        this.#lost = lost
      }
    }
  }

  holdReplicas(): void {
    this.#replicates = false
  }

  releaseReplicas(): void {
    this.#replicates = true
    for (const wake of this.#waiting.splice(0)) wake()
  }

  // ---- topics -----------------------------------------------------------------------------------------------

  /** Creates the topic, or increases its partition count. */
  setTopic(name: string, partitions: number): void {
    const known = this.#image.topicIdByName.get(name)
    const topicId = known ?? seededRandom(this.#image.offset + 100).id()
    const first = known === undefined ? 0 : this.#image.topics.get(known)!.partitions.length
    this.apply([
      ...(known === undefined ? [{ kind: 'topic', topicId, name } as const] : []),
      ...(name === OFFSETS_TOPIC
        ? [{ kind: 'config', scope: 'topic', name: topicId, ...COORDINATOR_POLICY } as const]
        : []),
      ...Array.from(
        { length: partitions - first },
        (_, index) =>
          ({
            kind: 'partition',
            topicId,
            partition: first + index,
            replicas: [BROKER],
            isr: [BROKER],
            leader: BROKER,
            leaderEpoch: 0,
            partitionEpoch: 0,
            adding: [],
            removing: [],
            leaderRecovering: false
          }) as const
      )
    ])
  }

  deleteTopic(name: string): void {
    this.apply([{ kind: 'removeTopic', topicId: this.topicId(name) }])
  }

  topicId(name: string): string {
    return this.#image.topicIdByName.get(name)!
  }

  apply(records: readonly MetadataRecord[], tellsShards = true): void {
    const previous = this.#image
    const delta = new MetadataDelta(previous)
    for (const record of records) delta.replay(record)
    this.#image = delta.apply(previous.offset + records.length)
    if (tellsShards) this.#runtime.metadataChanged(delta, previous, this.#image)
  }

  expectNoErrors(): void {
    expect(this.logger.texts('error')).to.deep.equal([])
  }
}

function noLogStarts(): Promise<ReadonlyMap<never, number>> {
  return Promise.resolve(new Map<never, number>())
}
