// Tests the broker-facing service: registration, heartbeats, metadata, controlled shutdown, ISR changes and producer
// ids.

import { expect } from 'chai'

import { ErrorCode } from '../../../src/lib/base/error-code.ts'
import { recordsOf } from '../../../src/lib/metadata/image.ts'
import { methods } from '../../../src/lib/rpc/protos.ts'
import { failureOf } from '../../support/failures.ts'
import { ControllerFixture, type FakeBroker } from './controller-fixture.ts'

describe('broker service', () => {
  let fixture: ControllerFixture
  afterEach(async () => {
    await fixture.stop()
    await fixture.time.advance(0)
    expect(fixture.time.pending).to.equal(0)
    expect(fixture.network.open).to.equal(0)
    expect(fixture.network.unexpected).to.deep.equal([])
  })
  const alone = async () => {
    fixture = await new ControllerFixture(1).start()
  }
  const states = async () => {
    const { brokers } = await fixture.call(methods.admin.describeCluster, {})
    return brokers.map(({ id, state }) => `${id} ${state}`)
  }
  const statuses = ({ responses }: FakeBroker) => responses.map(({ status }) => status!.name)

  describe('registration', () => {
    it('assigns the same epoch to a retry, and a higher epoch to a new incarnation', async () => {
      await alone()
      const broker = await fixture.registered(1)
      const { epoch } = broker
      expect(epoch).to.equal(fixture.nodes[0]!.server!.status().metadataOffset)
      await broker.register()
      expect(broker.epoch).to.be.greaterThan(epoch)
    })

    it('is rejected by a standby, which returns the active controller', async () => {
      fixture = await new ControllerFixture(3).start()
      await fixture.time.advance(200)
      const active = fixture.activeNode!
      const [standby] = fixture.standbys
      const failure = await failureOf(
        new Promise((resolve, reject) => {
          fixture.registered(1).then(resolve, reject)
        }).then(() => fixture.brokers[0]!.register(standby))
      )
      expect(failure).to.deep.include({
        name: 'NOT_CONTROLLER',
        leader: { id: active.id, address: active.address, leaderEpoch: 1 }
      })
    })

    it('a load report is rejected by a standby too, so that the broker sends it to the active controller', async () => {
      fixture = await new ControllerFixture(3).start()
      await fixture.time.advance(200)
      const capacity = { spareBytes: -1, sendBytesPerSecond: 1, receiveBytesPerSecond: 1 }
      const page = { brokerId: 1, brokerEpoch: 1, replicas: [], replicasBefore: 0, hasMore: false, ...capacity }
      const peer = fixture.network.node('b1').dial(fixture.standbys[0]!.address)
      const failure = failureOf(peer.call(methods.brokerLink.reportLoad, page, 1_000))
      await fixture.time.advance(100)
      expect(await failure).to.deep.include({ name: 'NOT_CONTROLLER' })
    })

    it('a broker is asked for its load even if its next heartbeat is not due', async () => {
      fixture = await new ControllerFixture(1, { 'broker.session.timeout.ms': '60000' }).start()
      const broker = await fixture.broker(1)
      broker.freeze()
      await fixture.time.advance(10)
      const failure = await failureOf(fixture.call(methods.admin.planBalance, {}))
      expect(failure).to.deep.include({ name: 'REQUEST_TIMED_OUT' })
      expect(broker.responses.filter(({ wantsLoad }) => wantsLoad === true)).to.have.length(1)
    })

    it('is rejected for a broker from another cluster', async () => {
      await alone()
      const failure = await failureOf(
        fixture.call(methods.brokerLink.register, {
          clusterId: 'x',
          brokerId: 1,
          incarnationId: 'i',
          address: 'b1:1',
          httpAddress: '',
          kafkaAddress: '',
          rack: '',
          previousBrokerEpoch: -1,
          directoryId: 'd',
          hasState: false,
          topicIds: []
        })
      )
      expect(failure).to.include({ name: 'INCONSISTENT_CLUSTER_ID' })
    })
  })

  describe('the stream', () => {
    it('is rejected for a different process with the same broker epoch, as after a quorum loss', async () => {
      await alone()
      const broker = await fixture.registered(1)
      broker.heartbeatFields = { incarnationId: 'of a lost quorum' }
      broker.open()
      await fixture.time.advance(50)
      expect(broker.responses.map(({ status }) => status?.code)).to.deep.equal([ErrorCode.STALE_BROKER_EPOCH])
    })

    it('starts with a full image, and unfences the broker only after it has applied its own registration', async () => {
      await alone()
      const broker = await fixture.registered(1)
      expect(await states()).to.deep.equal(['1 starting'])
      broker.open()
      // The broker never reports that it has applied its own registration.
      broker.heartbeatFields = { metadataOffset: broker.epoch - 1 }
      await fixture.time.advance(1_000)
      expect(broker.responses.length).to.equal(11)
      expect(broker.responses.every(({ fenced }) => fenced)).to.equal(true)
      expect(await states()).to.deep.equal(['1 fenced'])
      broker.kill()
      await fixture.time.advance(100)
      const next = await fixture.broker(1)
      expect(next.responses[0]).to.include({ image: true, fromOffset: -1, fenced: true })
      expect(next.image.brokers.get(1)).to.include({ fenced: false, epoch: next.epoch })
      expect(await states()).to.deep.equal(['1 active'])
    })

    it('does not unfence a broker that is not receiving responses', async () => {
      await alone()
      const broker = await fixture.registered(1)
      broker.heartbeatFields = { missesResponses: true }
      broker.open()
      await fixture.time.advance(1_000)
      expect(await states()).to.deep.equal(['1 fenced'])
      broker.heartbeatFields = {}
      await fixture.time.advance(200)
      expect(await states()).to.deep.equal(['1 active'])
    })

    it('responds to each heartbeat, with or without new metadata', async () => {
      await alone()
      const broker = await fixture.broker(1)
      await fixture.time.advance(200)
      broker.responses = []
      await fixture.time.advance(1_000)
      expect(broker.responses.length).to.equal(10)
      const offset = broker.image.offset
      for (const response of broker.responses) {
        expect(response).to.include({
          fromOffset: offset,
          toOffset: offset,
          image: false,
          fenced: false,
          shouldShutdown: false,
          controllerId: 1,
          controllerEpoch: 1
        })
      }
    })

    it('sends metadata changes to every broker immediately', async () => {
      await alone()
      const brokers = [await fixture.broker(1), await fixture.broker(2)]
      await fixture.time.advance(200)
      const startMs = fixture.time.monotonicMs()
      await fixture.create('a')
      expect(fixture.time.monotonicMs() - startMs).to.be.below(150)
      for (const { image } of brokers) expect([...image.topicIdByName.keys()]).to.deep.equal(['a'])
    })

    it('rejects a stale broker epoch, both when it opens and later', async () => {
      await alone()
      const broker = await fixture.broker(1)
      // Only the successor of a clean shutdown can register while the stream is open.
      await broker.register(undefined, broker.epoch)
      await fixture.time.settle()
      expect(statuses(broker).at(-1)).to.equal('STALE_BROKER_EPOCH')
      expect(broker.closed).to.equal(true)
      broker.responses = []
      broker.heartbeatFields = { brokerEpoch: 1 }
      broker.open()
      await fixture.time.settle()
      expect(statuses(broker)).to.deep.equal(['STALE_BROKER_EPOCH'])
      expect(broker.last!.status!.hint).to.equal('register again')
      expect(broker.closed).to.equal(true)
    })

    it("rejects a broker whose metadata is newer than the controller's", async () => {
      await alone()
      const broker = await fixture.registered(1)
      broker.heartbeatFields = { metadataOffset: 99 }
      broker.open()
      await fixture.time.settle()
      expect(statuses(broker)).to.deep.equal(['INVALID_REQUEST'])
      expect(broker.closed).to.equal(true)
    })

    it('rejects a heartbeat with too many settings', async () => {
      await alone()
      const broker = await fixture.broker(1)
      broker.heartbeatFields = { file: { settings: Array.from({ length: 1_001 }, () => ({ key: 'k', value: 'v' })) } }
      await fixture.time.advance(200)
      expect(broker.last!.status!.message).to.equal('too many settings in a heartbeat: 1001 (limit 1000)')
      expect(broker.closed).to.equal(true)
    })

    it('is rejected and closed by a standby, which returns the active controller', async () => {
      fixture = await new ControllerFixture(3).start()
      const broker = await fixture.registered(1)
      await fixture.time.advance(200)
      broker.open(fixture.standbys[0])
      await fixture.time.settle()
      const active = fixture.activeNode!
      expect(broker.last!.status).to.deep.include({
        name: 'NOT_CONTROLLER',
        leader: { id: active.id, address: active.address, leaderEpoch: 1 }
      })
      expect(broker.closed).to.equal(true)
    })

    it('is closed when its controller stops being active', async () => {
      fixture = await new ControllerFixture(3).start()
      const broker = await fixture.broker(1)
      const [next] = fixture.standbys
      await fixture.call(methods.admin.transferLeadership, { to: next!.id })
      await fixture.time.settle()
      expect(broker.last!.status!.name).to.equal('NOT_CONTROLLER')
      expect(broker.closed).to.equal(true)
    })

    it('pauses for a slow broker, sends no heartbeats meanwhile, and resumes without a gap', async () => {
      await alone()
      const broker = await fixture.broker(1)
      await fixture.time.advance(200)
      fixture.network.highWaterBytes = 1_000
      broker.pause()
      broker.responses = []
      let sent = 0
      fixture.network.onSent = ({ from }) => {
        if (from === 'c1') sent++
      }
      for (let at = 0; at < 30; at++) {
        void fixture.network
          .node('app')
          .dial('c1:1')
          .call(
            methods.admin.createTopics,
            {
              requestId: '',
              topics: [{ name: `t${at}`, partitions: 1, replicationFactor: 1, configs: [], assignment: [] }],
              validateOnly: false
            },
            5_000
          )
        await fixture.time.advance(100)
      }
      expect(sent).to.be.below(30)
      broker.resume()
      await fixture.time.advance(1_100)
      expect(broker.image.topics.size).to.equal(30)
      expect(broker.last!.fenced).to.equal(false)
    })
  })

  describe('loss of a broker', () => {
    it('moves leadership within the grace period when the connection is lost', async () => {
      await alone()
      const brokers = [await fixture.broker(1), await fixture.broker(2), await fixture.broker(3)]
      await fixture.create('a', { partitions: 3, replicationFactor: 3 })
      brokers[0]!.kill()
      await fixture.time.advance(21)
      await fixture.time.settle()
      for (const { image } of brokers.slice(1)) {
        expect(image.brokers.get(1)!.fenced).to.equal(true)
        for (const { partitions } of image.topics.values()) {
          for (const { leader, isr } of partitions) {
            expect(leader).to.not.equal(1)
            expect(isr).to.not.include(1)
          }
        }
      }
    })

    it('moves leadership after the session timeout when the broker freezes', async () => {
      await alone()
      const brokers = [await fixture.broker(1), await fixture.broker(2)]
      await fixture.time.advance(100)
      brokers[0]!.freeze()
      await fixture.time.advance(590)
      expect(brokers[1]!.image.brokers.get(1)!.fenced).to.equal(false)
      await fixture.time.advance(170)
      expect(brokers[1]!.image.brokers.get(1)!.fenced).to.equal(true)
      expect(fixture.nodes[0]!.ports.logger.lines.filter(({ text }) => text === 'fencing broker').length).to.equal(1)
    })

    it('unfences a frozen broker when its heartbeats resume', async () => {
      await alone()
      const brokers = [await fixture.broker(1), await fixture.broker(2)]
      brokers[0]!.freeze()
      await fixture.time.advance(1_000)
      brokers[0]!.beat()
      await fixture.time.advance(200)
      expect(brokers[1]!.image.brokers.get(1)!.fenced).to.equal(false)
    })

    it('does not move leadership from a broker that reconnects in time', async () => {
      await alone()
      const broker = await fixture.broker(1)
      await fixture.time.advance(150)
      const { offset } = broker.image
      fixture.network.reset('b1', 'c1')
      await fixture.time.advance(10)
      expect(broker.closed).to.equal(true)
      broker.open()
      await fixture.time.advance(1_000)
      expect(broker.image.offset).to.equal(offset)
    })

    it('fences an isolated broker before its session expires when other brokers report it', async () => {
      await alone()
      const brokers = [await fixture.broker(1), await fixture.broker(2), await fixture.broker(3)]
      await fixture.time.advance(100)
      fixture.network.cut('b1', 'c1')
      for (const broker of brokers.slice(1)) broker.heartbeatFields = { unreachable: [1] }
      await fixture.time.advance(450)
      expect(brokers[1]!.image.brokers.get(1)!.fenced).to.equal(true)
    })
  })

  describe('requests in heartbeats', () => {
    it('want_fence fences the broker once, for as long as it is set', async () => {
      await alone()
      const broker = await fixture.broker(1)
      broker.heartbeatFields = { wantFence: true }
      await fixture.time.advance(1_000)
      expect(broker.last!.fenced).to.equal(true)
      const { offset } = broker.image
      await fixture.time.advance(1_000)
      expect(broker.image.offset).to.equal(offset)
      broker.heartbeatFields = {}
      await fixture.time.advance(200)
      expect(broker.last!.fenced).to.equal(false)
    })

    it('want_shutdown moves leadership, and is granted once all other brokers have the new metadata', async () => {
      await alone()
      const brokers = [await fixture.broker(1), await fixture.broker(2), await fixture.broker(3)]
      await fixture.create('a', { partitions: 6, replicationFactor: 3 })
      await fixture.time.advance(200)
      // Broker 2 reads its stream, but sends no heartbeats for a while.
      brokers[1]!.freeze()
      brokers[0]!.heartbeatFields = { wantShutdown: true }
      await fixture.time.advance(300)
      expect(await states()).to.deep.equal(['1 draining', '2 active', '3 active'])
      expect(brokers[0]!.last!.shouldShutdown).to.equal(false)
      const leaders = [...brokers[2]!.image.topics.values()].flatMap(({ partitions }) =>
        partitions.map(({ leader }) => leader)
      )
      expect(leaders).to.not.include(1)
      brokers[1]!.beat()
      await fixture.time.settle()
      expect(brokers[0]!.last!.shouldShutdown).to.equal(true)
    })

    it('want_shutdown does not wait for a broker that is fenced in the meantime', async () => {
      await alone()
      const brokers = [await fixture.broker(1), await fixture.broker(2)]
      await fixture.time.advance(200)
      brokers[1]!.freeze()
      brokers[0]!.heartbeatFields = { wantShutdown: true }
      await fixture.time.advance(100)
      expect(brokers[0]!.last!.shouldShutdown).to.equal(false)
      brokers[1]!.kill()
      await fixture.time.advance(30)
      await fixture.time.settle()
      expect(brokers[0]!.last!.shouldShutdown).to.equal(true)
    })

    it('want_shutdown is granted to the only broker although no leadership can move', async () => {
      await alone()
      const broker = await fixture.broker(1)
      broker.heartbeatFields = { wantShutdown: true }
      await fixture.time.advance(300)
      expect(broker.last!.shouldShutdown).to.equal(true)
    })
  })

  describe('requests', () => {
    it('AlterPartitions returns a result for each partition', async () => {
      await alone()
      const brokers = [await fixture.broker(1), await fixture.broker(2)]
      const { topicId } = await fixture.create('a', { assignment: [{ brokers: [1, 2] }] })
      const isr = (ids: number[]) => ids.map((id) => ({ brokerId: id, brokerEpoch: brokers[id - 1]!.epoch }))
      const { alterPartitions } = methods.brokerLink
      await fixture.time.settle()
      const { leaderEpoch } = brokers[0]!.image.topics.get(topicId)!.partitions[0]!
      const ask = (partitionEpoch: number, ids: number[], id = topicId) =>
        fixture.call(alterPartitions, {
          brokerId: 1,
          brokerEpoch: brokers[0]!.epoch,
          partitions: [{ topicId: id, partition: 0, leaderEpoch, partitionEpoch, newIsr: isr(ids) }]
        })
      const done = await ask(0, [1])
      expect(done.partitions[0]).to.deep.include({ leaderEpoch, partitionEpoch: 1, isr: [1] })
      expect(done.partitions[0]!.status!.name).to.equal('NONE')
      expect((await ask(0, [1, 2])).partitions[0]!.status!.name).to.equal('INVALID_UPDATE_VERSION')
      expect((await ask(0, [1], 'f'.repeat(32))).partitions[0]).to.deep.include({ partitionEpoch: -1, isr: [] })
      await fixture.time.settle()
      expect(brokers[1]!.image.topics.get(topicId)!.partitions[0]!.isr).to.deep.equal([1])
    })

    it('AlterPartitions starts a new partition epoch only when it rejects a retry as ineligible', async () => {
      await alone()
      const leader = await fixture.broker(1)
      const follower = await fixture.broker(2)
      const { topicId } = await fixture.create('a', { assignment: [{ brokers: [1, 2] }] })
      await fixture.time.settle()
      const state = () => leader.image.topics.get(topicId)!.partitions[0]!
      const { leaderEpoch } = state()
      const propose = async (partitionEpoch: number, isRetry: boolean, ...followerEpochs: number[]) => {
        const self = { brokerId: 1, brokerEpoch: leader.epoch }
        const newIsr = [self, ...followerEpochs.map((brokerEpoch) => ({ brokerId: 2, brokerEpoch }))]
        const partitions = [{ topicId, partition: 0, leaderEpoch, partitionEpoch, newIsr, isRetry }]
        const response = await fixture.call(methods.brokerLink.alterPartitions, { ...self, partitions })
        await fixture.time.settle()
        return [response.partitions[0]!.status!.name, state().partitionEpoch]
      }
      expect(await propose(0, false)).to.deep.equal(['NONE', 1])
      expect(await propose(1, false, follower.epoch - 1)).to.deep.equal(['INELIGIBLE_REPLICA', 1])
      expect(await propose(1, true, follower.epoch - 1)).to.deep.equal(['INELIGIBLE_REPLICA', 2])
    })

    it('AlterPartitions is rejected from a previous incarnation, or with too many partitions', async () => {
      await alone()
      const broker = await fixture.broker(1)
      const ask = (brokerEpoch: number, count: number) =>
        failureOf(
          fixture.call(methods.brokerLink.alterPartitions, {
            brokerId: 1,
            brokerEpoch,
            partitions: Array.from({ length: count }, (_unset, partition) => ({
              topicId: 'x',
              partition,
              leaderEpoch: 0,
              partitionEpoch: 0,
              newIsr: []
            }))
          })
        )
      expect(await ask(broker.epoch - 1, 1)).to.include({ name: 'STALE_BROKER_EPOCH' })
      expect(await ask(broker.epoch, 10_001)).to.include({
        name: 'INVALID_REQUEST',
        message: 'the request has 10001 partitions, but the limit is 10000'
      })
    })

    it('producer id blocks never overlap, even after a failover', async () => {
      fixture = await new ControllerFixture(3).start()
      const broker = await fixture.broker(1)
      const ask = () =>
        fixture.call(methods.brokerLink.allocateProducerIds, {
          brokerId: 1,
          brokerEpoch: broker.epoch
        })
      expect(await ask()).to.include({ first: 0, count: 1000 })
      const blocks = await Promise.all([ask(), ask()])
      await fixture.activeNode!.kill()
      await fixture.active()
      blocks.push(await ask())
      expect(blocks.map(({ first }) => first)).to.deep.equal([1000, 2000, 3000])
      expect(
        await failureOf(fixture.call(methods.brokerLink.allocateProducerIds, { brokerId: 1, brokerEpoch: 0 }))
      ).to.include({ name: 'STALE_BROKER_EPOCH' })
    })
  })

  it('any controller sends a full image to a broker far behind, and otherwise only missing records', async () => {
    fixture = await new ControllerFixture(3).start()
    const ahead = await fixture.broker(1)
    const behind = await fixture.broker(2)
    await fixture.time.advance(200)
    behind.kill()
    await fixture.time.advance(100)
    await fixture.create('a')
    await fixture.activeNode!.kill()
    await fixture.active()
    behind.responses = []
    behind.open()
    ahead.open()
    await fixture.time.advance(300)
    expect(behind.responses.some(({ image }) => image)).to.equal(false)
    expect(recordsOf(behind.image)).to.deep.equal(recordsOf(ahead.image))
  })
})
