// Tests what the metadata history records for each command, its limits, and what a query may see of it.

import { expect } from 'chai'

import { ActiveController, type CommittedEntry } from '../../../controller/active-controller.ts'
import type { Origin } from '../../../controller/history/events.ts'
import { MetadataHistory, RETENTION } from '../../../controller/history/metadata-history.ts'
import { sentenceOf } from '../../../controller/history/sentences.ts'
import { MetadataFeed } from '../../../controller/metadata-feed.ts'
import { recoverQuorum } from '../../../controller/quorum/quorum-recovery.ts'
import { decodeBackup, planRestore, restoreQuorum } from '../../../controller/quorum/quorum-restore.ts'
import { QuorumBackups } from '../../../controller/service/backup-service.ts'
import { CancellableDelays } from '../../../controller/service/cancellable-delays.ts'
import { HistorySearches } from '../../../controller/service/history-service.ts'
import { requestedBy } from '../../../controller/service/request-origin.ts'
import type { Command } from '../../../controller/state/commands.ts'
import { NO_FAULTS, type Handicap, type Observations } from '../../../controller/state/leaders/facts.ts'
import { OPEN_ACCESS, type Access } from '../../../src/lib/access/authorizer.ts'
import { operationNameOf, operationOf } from '../../../src/lib/access/operations.ts'
import { fault } from '../../../src/lib/base/error-code.ts'
import { NODE } from '../../../src/lib/base/principal.ts'
import { downloadBackup } from '../../../src/client/admin/backup-download.ts'
import { decodeRecord, splitRecords } from '../../../src/lib/metadata/codec.ts'
import { EMPTY_IMAGE, topicByName } from '../../../src/lib/metadata/image.ts'
import { decodeSnapshotWithHistory } from '../../../src/lib/metadata/snapshot.ts'
import { systemRandom, systemTimers } from '../../../src/lib/os/system.ts'
import type { Caller } from '../../../src/lib/ports.ts'
import type { ListHistoryRequest } from '../../../src/lib/rpc/messages.ts'
import { methods } from '../../../src/lib/rpc/protos.ts'
import { change, hard, memoryStoreFixture, optionsIn } from './store/store-fixture.ts'
import { failOnInternalError, FakeLogger, FakeMetrics } from '../../support/fake-ports.ts'
import { FakeTime } from '../../support/fake-time.ts'
import { cutsOf, creation, newTopic, registration } from './state/cluster.ts'

const ALICE = { principal: 'User:alice', host: '10.0.0.5', protocol: 'grpc' } as const
const BY_ALICE = 'User:alice from 10.0.0.5 through gRPC'
const TIMEOUT = { cause: 'session-timeout', detail: '600 ms' } as const

/** A controller whose entries are committed as soon as they are proposed. */
class Node {
  readonly log: CommittedEntry[] = []
  readonly postponed: (() => void)[] = []
  steps = 0
  observed = NO_FAULTS
  nowMs = 1_000
  readonly controller = new ActiveController({
    nodeId: 1,
    logger: new FakeLogger(),
    metrics: new FakeMetrics(),
    wallMs: () => this.nowMs,
    observe: () => this.observed,
    keepAlive: () => {
      this.steps++
    },
    postpone: (task) => void this.postponed.push(task),
    queueMax: 100,
    propose: (data) => this.log.push({ index: this.log.length + 1, term: 1, data }) > 0,
    lastIndex: () => this.log.length,
    readBarrier: () => Promise.resolve(),
    addressOf: () => '',
    activated: () => undefined,
    deactivated: () => undefined,
    applied: () => undefined,
    restored: () => undefined
  })

  /** Forms a cluster with brokers 1 to 4 and a topic `t` on the first three. */
  static async active(featureLevel = 2): Promise<Node> {
    const node = new Node()
    node.controller.leadershipChanged({ leaderId: 1, term: 1 })
    node.log.push({ index: 1, term: 1, data: new Uint8Array(0) })
    node.controller.committed(node.log)
    await node.run({ kind: 'formCluster', clusterId: 'c', featureLevel })
    for (const id of [1, 2, 3, 4]) {
      await node.run(registration(id))
      await node.run({ kind: 'unfenceBroker', ...node.broker(id) })
    }
    await node.run(creation([{ ...newTopic('t'), assignment: [[1, 2, 3]] }]), ALICE)
    return node
  }

  async run(command: Command, origin?: Partial<Origin>): Promise<void> {
    // Add the cause that the Admin method of the same name declares, as the forwarder does.
    const method = Object.entries(methods.admin).find(([name]) => name === command.kind)?.[1]
    const cause = method && operationOf(operationNameOf(method.path)).cause
    const reply = this.controller.submit(command, '', { ...(cause !== undefined && { cause }), ...origin })
    this.controller.committed(this.log.slice(this.controller.image.offset))
    await reply
  }

  /** Runs a command, and returns the cause and the sentence of each entry that it adds. */
  async told(command: Command, origin?: Partial<Origin>): Promise<readonly string[]> {
    await this.run(command, origin)
    const { entries } = await this.list({ sinceMs: this.nowMs++ })
    return entries.map(({ cause, message }) => `${cause}: ${message}`).toReversed()
  }

  list(request: Partial<ListHistoryRequest> = {}, access = OPEN_ACCESS, name = 'bob') {
    const deps = { access, controller: this.controller, timers: systemTimers() }
    const caller = { principal: { type: 'User', name }, signal: new AbortController().signal }
    return new HistorySearches(deps).list({ types: [], ...request }, caller)
  }

  broker(brokerId: number) {
    return { brokerId, brokerEpoch: this.controller.image.brokers.get(brokerId)!.epoch }
  }

  proposal(isr: readonly number[]): Command {
    const { id: topicId, partitions } = topicByName(this.controller.image, 't')!
    const { leader, leaderEpoch, partitionEpoch } = partitions[0]!
    const newIsr = isr.map((id) => this.broker(id))
    const proposals = [{ topicId, partition: 0, leaderEpoch, partitionEpoch, newIsr }]
    return { kind: 'alterPartition', ...this.broker(leader), partitions: proposals }
  }
}

async function started(featureLevel?: number): Promise<Node> {
  const node = await Node.active(featureLevel)
  node.nowMs++
  return node
}

function setting(scope: 'topic' | 'broker' | 'group', name: string, key: string, value: string): Command {
  return { kind: 'alterConfigs', validateOnly: false, resources: [{ scope, name, set: [{ key, value }], unset: [] }] }
}

const move = (replicas: readonly number[], queue = false): Command => ({
  kind: 'movePartitions',
  queue,
  moves: [{ topic: 't', partition: 0, replicas }]
})

const CREDENTIAL = { mechanism: 'SCRAM-SHA-256', iterations: 4096, salt: 'SALT', storedKey: 'STOR', serverKey: 'SERV' }
const NEW_USER: Command = { kind: 'alterUsers', users: [{ user: 'carol', set: [CREDENTIAL], remove: [] }] }

describe('the metadata history', () => {
  describe('causes', () => {
    it('follows a partition through a failover and back', async () => {
      const node = await started()
      const because = 'because broker 1 sent no heartbeat within the session timeout of 600 ms.'
      expect(await node.told({ kind: 'fenceBroker', ...node.broker(1) }, TIMEOUT)).to.deep.equal([
        'session-timeout: Broker 1 was fenced because it sent no heartbeat within the session timeout of 600 ms.',
        `session-timeout: Broker 1 left the ISR of t:0 (now 2, 3) ${because}`,
        `session-timeout: Leadership of t:0 moved from broker 1 to broker 2 ${because}`
      ])
      await node.told({ kind: 'unfenceBroker', ...node.broker(1) })
      expect(await node.told(node.proposal([1, 2, 3]))).to.deep.equal([
        'follower-caught-up: Broker 1 joined the ISR of t:0 (now 1, 2, 3) because replication from the leader had caught up.'
      ])
      expect(await node.told({ kind: 'rebalanceLeaders', brokers: [1], max: 9 })).to.deep.equal([
        'preferred-election: Leadership of t:0 moved from broker 2 to broker 1 because the preferred leader was in sync again.'
      ])
      expect((await node.told(node.proposal([1, 2]))).join()).to.match(/^follower-lag: Broker 3 left the ISR/)
    })

    const reconcile =
      (cause: Handicap, observed: Partial<Observations>) =>
      (node: Node): Command => {
        node.observed = { ...NO_FAULTS, ...observed }
        return { kind: 'reconcileLeaders', cause }
      }
    const leaderChanges: Readonly<Record<string, (node: Node) => Command>> = {
      'broker-restarted': () => ({ ...registration(1), incarnationId: 'again' }),
      drain: () => ({ kind: 'drainBroker', brokerId: 1 }),
      'log-failed': (node) => ({
        kind: 'failReplicas',
        ...node.broker(1),
        replicas: [{ topicId: 'id-t', partition: 0 }]
      }),
      'disk-full': reconcile('disk-full', { full: [1] }),
      'corrupt-replica': reconcile('corrupt-replica', { corrupt: [{ brokerId: 1, topic: 't', partition: 0 }] }),
      disconnection: reconcile('disconnection', cutsOf('12 13')),
      move: () => move([2, 3])
    }
    for (const [cause, command] of Object.entries(leaderChanges)) {
      it(`names ${cause} as the cause of a leader change`, async () => {
        const node = await started()
        await node.run(command(node))
        const { entries } = await node.list({ types: ['leader-changed'] })
        expect(entries.map((entry) => entry.cause)).to.deep.equal([cause])
        expect(entries[0]!.message).to.match(/^Leadership of t:0 moved from broker 1 to broker 2 because /)
        expect(entries[0]!.message).to.not.contain('undefined')
        expect(entries[0]!.partitions).to.deep.equal([
          { topic: 't', partition: 0, before: [1], after: [2], unclean: false, eligible: [] }
        ])
      })
    }

    it('marks an unclean election, and names who requested it', async () => {
      const node = await started()
      await node.told(node.proposal([1]))
      expect((await node.told({ kind: 'fenceBroker', ...node.broker(1) }, TIMEOUT))[1]).to.contain(
        'Broker 1 stopped leading t:0 with no replica able to take over because'
      )
      expect((await node.told({ kind: 'electLeaders', partitions: [], unclean: true }, ALICE)).at(-1)).to.equal(
        'unclean-election: Broker 2 took over t:0 (leaderless until then) because an unclean election was requested ' +
          `by ${BY_ALICE}. The election was unclean, so acknowledged records may have been lost.`
      )
    })

    it('follows a move from the queue to its completion or cancellation', async () => {
      const node = await started()
      const route = 'move: The move of t:0 from replicas 1, 2, 3 to 4, 2, 3 was'
      // Once a move has started, the metadata no longer has the order of the original replicas.
      const running = route.replace('1, 2, 3', '2, 3, 1')
      expect(await node.told(move([4, 2, 3], true), ALICE)).to.deep.equal([`${route} queued by ${BY_ALICE}.`])
      const start: Command = { kind: 'startQueuedMoves', concurrentMax: 1, full: [] }
      expect(await node.told(start)).to.deep.equal([`${route} started.`])
      expect(await node.told(move([]), ALICE)).to.deep.equal([`${running} canceled by ${BY_ALICE}.`])
      await node.told(move([4, 2, 3]))
      expect((await node.told(node.proposal([1, 2, 3, 4]))).slice(1)).to.deep.equal([
        'move: Leadership of t:0 moved from broker 1 to broker 4 because of a move.',
        `${running} completed.`
      ])
    })

    it('records settings with their earlier values, and users without their credentials', async () => {
      const node = await started()
      await node.told(setting('topic', 't', 'retention.ms', '5000'))
      expect(await node.told(setting('topic', 't', 'retention.ms', '7000'), ALICE)).to.deep.equal([
        `admin-request: The settings of topic t were changed (retention.ms from 5000 to 7000) by ${BY_ALICE}.`
      ])
      expect(await node.told(NEW_USER, ALICE)).to.deep.equal([
        `admin-request: The credentials of user carol were changed (SCRAM-SHA-256 set) by ${BY_ALICE}.`
      ])
      await node.run({ kind: 'publishBrokerFile', ...node.broker(1), file: new Map([['ssl.key.password', 'PASS']]) })
      const stored = JSON.stringify(node.controller.history.records())
      expect(stored)
        .to.contain('ssl.key.password')
        .and.not.match(/SALT|STOR|SERV|PASS/)
    })

    it("does not present a request with a node's certificate as automatic", async () => {
      const node = await started()
      await node.told(move([2, 1, 3]))
      const origin = requestedBy({ principal: NODE, node: 'broker-1' } as Caller)
      expect(await node.told({ kind: 'electLeaders', partitions: [], unclean: false }, origin)).to.deep.equal([
        'preferred-election: Leadership of t:0 moved from broker 1 to broker 2 because a preferred leader election ' +
          'was requested by Node:weir through gRPC.'
      ])
    })

    it('says that an internal topic replaced an ordinary topic of the same name', () => {
      expect(sentenceOf({ type: 'topic-deleted', cause: 'internal-topic', topic: '__t', partitionCount: 1 })).to.equal(
        'Topic __t (1 partition) was deleted because an internal topic of the same name replaced it.'
      )
    })

    it('records nothing for a command without effect or for producer ids', async () => {
      const node = await started()
      expect(await node.told({ kind: 'deleteTopics', names: ['unknown'] }, ALICE)).to.deep.equal([])
      expect(await node.told({ kind: 'allocateProducerIds', ...node.broker(1) })).to.deep.equal([])
    })
  })

  describe('limits', () => {
    const bytesOf = (node: Node, type: string) =>
      node.controller.history.records().reduce((sum, one) => sum + (one.type === type ? one.json.length : 0), 0)

    it('keeps a deletion through failovers of 10,000 topics, and finds each topic in the last one @slow', async () => {
      const node = await started()
      await node.run({ kind: 'deleteTopics', names: ['t'] }, ALICE)
      const nameOf = (index: number) => String(index).padStart(200, 'x')
      await node.run(
        creation(
          Array.from({ length: 10_000 }, (_, at) => ({
            ...newTopic(nameOf(at)),
            topicId: `${at}`,
            assignment: [[1, 2, 3]]
          }))
        )
      )
      for (const id of [1, 2]) await node.run({ kind: 'fenceBroker', ...node.broker(id) }, TIMEOUT)
      expect(bytesOf(node, 'leader-changed')).to.be.within(RETENTION.leaders.bytes / 2, RETENTION.leaders.bytes)
      expect(bytesOf(node, 'isr-changed')).to.be.at.most(RETENTION.isrs.bytes)
      for (const topic of [nameOf(0), nameOf(9_999)]) {
        const { entries, completeSinceMs } = await node.list({ topic, types: ['leader-changed'], limit: 1 })
        expect(entries[0]!.partitions).to.deep.equal([
          { topic, partition: 0, before: [2], after: [3], unclean: false, eligible: [] }
        ])
        expect(completeSinceMs).to.equal(node.nowMs)
      }
      const deletions = await node.list({ topic: 't', types: ['topic-deleted'] })
      expect(deletions.entries.map(({ message }) => message)).to.deep.equal([
        `Topic t (1 partition) was deleted by ${BY_ALICE}.`
      ])
      expect(deletions.completeSinceMs).to.equal(undefined)
    })

    it('stores a failover of 10,000 partitions of one topic in two small entries', async () => {
      const node = await started()
      await node.run(creation([{ ...newTopic('big'), assignment: Array.from({ length: 10_000 }, () => [4, 2]) }]))
      node.nowMs++
      expect((await node.told({ kind: 'fenceBroker', ...node.broker(4) }, TIMEOUT)).slice(1)).to.have.length(2)
      expect(bytesOf(node, 'leader-changed')).to.be.below(60_000)
      const [all] = (await node.list({ limit: 1 })).entries
      expect([all!.partitionCount, all!.partitions.length, all!.topic]).to.deep.equal([10_000, 100, 'big'])
      expect(all!.message).to.contain('Leadership of 10,000 partitions of big moved from broker 4 to broker 2')
      const [one] = (await node.list({ topic: 'big', partition: 9_999 })).entries
      expect(one!.message).to.contain('Leadership of big:9999 moved')
    })

    it('postpones a large entry and those after it, and drops them when a snapshot replaces the state', async () => {
      const node = await started()
      await node.run(creation([{ ...newTopic('big'), partitions: 500 }]))
      await node.run({ kind: 'deleteTopics', names: ['big'] })
      const timed = new Node()
      const replaced = new Node()
      timed.controller.committed(node.log)
      const stepsBefore = timed.steps
      expect(timed.postponed).to.have.length(1)
      timed.postponed[0]!()
      expect(timed.steps - stepsBefore).to.be.above(500)
      replaced.controller.committed(node.log.slice(0, -1))
      const { index, data } = node.controller.takeSnapshot()
      replaced.controller.restore(index, data)
      const records = node.controller.history.records()
      expect(records.slice(-2).map(({ type }) => type)).to.deep.equal(['topic-created', 'topic-deleted'])
      for (const { controller } of [timed, replaced]) expect(controller.history.records()).to.deep.equal(records)
    })

    it('lets a flood of ISR changes displace only ISR changes, in the same way on every controller', async () => {
      const node = await started()
      await node.run({ kind: 'drainBroker', brokerId: 1 }, ALICE)
      const others = () => node.controller.history.records().filter(({ type }) => type !== 'isr-changed')
      const before = others()
      const fromSnapshot = new Node().controller
      for (let round = 0; round < RETENTION.isrs.entries + 500; round++) {
        await node.run(node.proposal(round % 2 === 0 ? [2] : [2, 3]))
        if (round !== RETENTION.isrs.entries + 100) continue
        const { index, data } = node.controller.takeSnapshot()
        fromSnapshot.restore(index, data)
      }
      const records = node.controller.history.records()
      expect([others(), records.length]).to.deep.equal([before, before.length + RETENTION.isrs.entries])
      const fromLog = new Node().controller
      for (const other of [fromLog, fromSnapshot]) {
        other.committed(node.log.slice(other.image.offset))
        expect(other.history.records()).to.deep.equal(records)
      }
    })
  })

  describe('queries', () => {
    it('pages through all entries, newest first', async () => {
      const node = await started()
      const ids: number[] = []
      let before: number | undefined
      do {
        const page = await node.list({ limit: 5, before })
        ids.push(...page.entries.map(({ id }) => id))
        before = page.next
      } while (before !== undefined)
      expect(ids).to.deep.equal([10, 9, 8, 7, 6, 5, 4, 3, 2, 1])
    })

    it('selects by broker, time and exact topic name', async () => {
      const node = await started()
      await node.run(creation([{ ...newTopic('t2'), assignment: [[1, 3]] }]))
      await node.run({ kind: 'drainBroker', brokerId: 1 })
      const listed = async (request: Partial<ListHistoryRequest>) =>
        (await node.list(request)).entries.map(({ type, topic = '' }) => `${type} ${topic}`.trim())
      expect(await listed({ broker: 3 })).to.deep.equal(['leader-changed t2', 'broker-unfenced', 'broker-registered'])
      expect(await listed({ topic: 't' })).to.deep.equal(['leader-changed t', 'isr-changed t', 'topic-created t'])
      expect(await listed({ topic: 't', partition: 1 })).to.deep.equal(['topic-created t'])
      expect(await listed({ topic: 't', untilMs: 1_000 })).to.deep.equal(['topic-created t'])
    })

    it('shows a tenant only its own topics, without settings and without the names of other users', async () => {
      const node = await started()
      const configs = [{ key: 'retention.ms', value: '987654' }]
      await node.run(
        creation(['mine', 'theirs'].map((name) => ({ ...newTopic(name), configs, assignment: [[1, 2]] }))),
        ALICE
      )
      await node.run(setting('topic', 'mine', 'retention.ms', '987655'), ALICE)
      await node.run(setting('broker', '', 'log.retention.ms', '987656'), ALICE)
      await node.run(NEW_USER, ALICE)
      await node.run({ kind: 'drainBroker', brokerId: 1 }, ALICE)
      const isAuthorized: Access['isAuthorized'] = (_who, action, name) => action === 'describeTopic' && name === 'mine'
      const denial = fault('TOPIC_AUTHORIZATION_FAILED', 'denied')
      const authorize: Access['authorize'] = (...question) => (isAuthorized(...question) ? undefined : denial)
      const access = { ...OPEN_ACCESS, isEnforced: true, isAuthorized, authorize }
      const { entries } = await node.list({}, access)
      expect(entries.map(({ type, partitionCount }) => `${type} ${partitionCount}`)).to.deep.equal([
        'leader-changed 1',
        'isr-changed 1',
        'topic-created 1'
      ])
      expect(JSON.stringify(entries)).to.not.match(/theirs|98765|alice|10\.0\.0\.5|carol/)
      expect(entries[2]!.message).to.contain('was created by another user through gRPC')
      expect((await node.list({}, access, 'alice')).entries[2]).to.include(ALICE)
      expect(await node.list({ topic: 'theirs' }, access).catch((error: Error) => error.name)).to.equal(
        'TOPIC_AUTHORIZATION_FAILED'
      )
    })

    it('runs one query per event loop iteration, limits their number, and skips a canceled one', async () => {
      const { controller } = await started()
      const nextIteration = () => new Promise((resolve) => setImmediate(resolve))
      const searches = new HistorySearches({ access: OPEN_ACCESS, controller, timers: systemTimers() })
      const outcomes: string[] = []
      const list = (signal = new AbortController().signal) =>
        searches.list({ types: [] }, { principal: NODE, signal }).then(
          () => outcomes.push('listed'),
          (error: Error) => outcomes.push(error.name)
        )
      void list(AbortSignal.abort())
      for (let count = 0; count < 100; count++) void list()
      await nextIteration()
      while (outcomes.length < 101) {
        const { length } = outcomes
        await nextIteration()
        expect(outcomes.length - length).to.be.at.most(1)
      }
      await list()
      expect(outcomes).to.deep.equal([
        'THROTTLING_QUOTA_EXCEEDED',
        'REQUEST_TIMED_OUT',
        ...Array.from({ length: 100 }, () => 'listed')
      ])
    })

    it('rejects invalid filters', async () => {
      const node = await started()
      const errorOf = (request: Partial<ListHistoryRequest>) => node.list(request).then(JSON.stringify, String)
      expect(await errorOf({ limit: 1_001 })).to.contain('the limit is 1001, but must be between 1 and 1000')
      expect(await errorOf({ partition: 0 })).to.contain('a partition filter needs a topic')
      expect(await errorOf({ types: ['deleted'] })).to.contain('unknown history type "deleted"')
      expect(await errorOf({ topic: '' })).to.contain('the topic name has 0 characters')
    })
  })

  describe('storage', () => {
    it('writes nothing at feature level 1, and starts with the upgrade', async () => {
      const node = await started(1)
      const kinds = node.log.flatMap(({ data }) => splitRecords(data).map((bytes) => decodeRecord(bytes).kind))
      expect([kinds.includes('origin'), node.controller.history.records()]).to.deep.equal([false, []])
      expect(await node.list().catch(String)).to.contain(
        'the metadata history needs feature level 2, but the cluster is at level 1'
      )
      const release = { version: '0.3.0', featureLevel: 2 }
      const brokers = [1, 2, 3, 4].map((id) => ({ id, epoch: node.broker(id).brokerEpoch, release }))
      const finalize = { level: 2, validateOnly: false, controllers: [{ id: 1, release }], brokers }
      expect(await node.told({ kind: 'finalizeUpgrade', ...finalize }, ALICE)).to.deep.equal([
        `admin-request: The feature level was raised to 2 by ${BY_ALICE}.`
      ])
    })

    it('sends none of it to brokers', async () => {
      const { log, controller } = await started()
      const feed = new MetadataFeed({ ...EMPTY_IMAGE, offset: 0 })
      for (const { index, data } of log) feed.append(data, { ...controller.image, offset: index })
      for (const from of [0, -1]) {
        const kinds: string[] = []
        feed.open(from, ({ records }) => kinds.push(...records.map((bytes) => decodeRecord(bytes).kind)) >= 0).pump()
        expect(kinds).to.include('topic').and.not.include('origin').and.not.include('history')
      }
    })

    async function expectSeeded(node: Node, fixture: ReturnType<typeof memoryStoreFixture>, cause: string) {
      const store = await fixture.open()
      await store.close()
      const { index, data } = store.loaded.snapshot!
      const records = new MetadataHistory(decodeSnapshotWithHistory(data, index).history).records()
      expect(records.slice(0, -1)).to.deep.equal(node.controller.history.records())
      expect(records.at(-1)).to.include({ type: 'quorum-recovered', timeMs: 5_000, id: records.length })
      expect(records.at(-1)!.json).to.contain(cause)
    }
    const optionsOf = ({ dir, disk, stores }: ReturnType<typeof memoryStoreFixture>) =>
      optionsIn(dir, { disk, openKeyValueStore: stores.open })

    it('survives a quorum recovery', async () => {
      const node = await started()
      const fixture = memoryStoreFixture()
      const old = await fixture.open()
      const voterState = { storeId: 1, canVote: true, initialVoters: [] }
      await old.save(change({ hardState: hard(1, 1, 0), voterState, entries: node.log }))
      await old.close()
      await recoverQuorum(optionsOf(fixture), 5_000, () => Promise.resolve(true))
      await expectSeeded(node, fixture, 'quorum-recovery')
    })

    it('survives a backup and restore', async () => {
      const node = await started()
      const clock = new FakeTime()
      const backups = new QuorumBackups({
        controller: node.controller,
        boundary: { spawn: (task) => void task.catch(failOnInternalError) },
        delays: new CancellableDelays(clock),
        clock,
        timers: systemTimers(),
        random: systemRandom(),
        metrics: new FakeMetrics()
      })
      const { data } = await downloadBackup((request) => backups.page(request), {})
      const plan = planRestore(decodeBackup(data, 'f'), undefined, 5_000)
      const fixture = memoryStoreFixture()
      const options = optionsOf(fixture)
      await restoreQuorum(options, { ...plan, image: { ...plan.image, clusterId: options.clusterId } }, () =>
        Promise.resolve(true)
      )
      await expectSeeded(node, fixture, 'backup-restore')
    })
  })
})
