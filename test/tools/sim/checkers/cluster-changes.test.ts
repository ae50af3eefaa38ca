// Tests the checkers of feature levels and of the queue of moves with valid and invalid histories.

import { expect } from 'chai'

import { joinRecords, encodeRecords } from '../../../../src/lib/metadata/codec.ts'
import { MetadataDelta } from '../../../../src/lib/metadata/delta.ts'
import { EMPTY_IMAGE, type MetadataImage } from '../../../../src/lib/metadata/image.ts'
import type { MetadataRecord } from '../../../../src/lib/metadata/records.ts'
import { methods } from '../../../../src/lib/rpc/protos.ts'
import { Coverage } from '../coverage.ts'
import { FeatureLevels } from './feature-levels.ts'
import { ModelVoter } from './model-raft.ts'
import { MoveConcurrency } from './move-concurrency.ts'
import type { BrokerNode, ObservedCluster } from './observed-cluster.ts'

const topicId = 'AAAAAAAAAAAAAAAAAAAAAQ'

/** A cluster with one controller, four active brokers, and a topic whose partitions 0 and 1 are on broker 1. */
class ModelCluster implements ObservedCluster {
  readonly violations: string[] = []
  readonly world = { coverage: new Coverage(), fail: (_checker: string, what: string) => this.violations.push(what) }
  readonly voter = new ModelVoter(1, { index: 0, origin: 0, members: [] })
  readonly controllers = [this.voter]
  readonly brokers = []
  readonly levels = new FeatureLevels(this)
  readonly #moves = new MoveConcurrency(this, 1)
  image: MetadataImage = { ...EMPTY_IMAGE, offset: 0 }

  constructor() {
    const addresses = { address: '', httpAddress: '', kafkaAddress: '', rack: '', incarnationId: '', directoryId: '' }
    const lists = { adding: [], removing: [], leaderEpoch: 0, partitionEpoch: 0, leaderRecovering: false }
    this.commit(
      ...[1, 2, 3, 4].flatMap((brokerId): MetadataRecord[] => [
        { kind: 'registerBroker', brokerId, brokerEpoch: 1, ...addresses },
        { kind: 'brokerChange', brokerId, brokerEpoch: 1, fenced: false }
      ]),
      { kind: 'topic', topicId, name: 't' },
      ...[1, 1, 2].map(
        (leader, partition): MetadataRecord => ({
          kind: 'partition',
          topicId,
          partition,
          leader,
          replicas: [leader],
          isr: [leader],
          ...lists
        })
      )
    )
  }

  commit(...records: readonly MetadataRecord[]): void {
    const delta = new MetadataDelta(this.image)
    for (const record of records) delta.replay(record)
    this.image = this.voter.image = delta.apply(this.image.offset + 1)
    this.voter.store([{ index: this.image.offset, term: 1, data: joinRecords(encodeRecords(records)) }])
    this.levels.checkController(this.voter)
    this.#moves.check()
  }

  /** Queues a move that adds broker `to`, and starts it together with the records `alongside`. */
  move(partition: number, to: number, ...alongside: readonly MetadataRecord[]): void {
    const old = this.image.topics.get(topicId)!.partitions[partition]!
    const replicas = [old.leader, to]
    const partitionEpoch = old.partitionEpoch + 1
    this.commit({ kind: 'queueMove', topicId, partition, replicas })
    this.commit({ kind: 'partitionChange', topicId, partition, partitionEpoch, replicas, adding: [to] }, ...alongside)
  }
}

describe('feature level checker', () => {
  const disk = { peek: () => ({}) } as unknown as BrokerNode['disk']
  const USES: Readonly<Record<string, (cluster: ModelCluster) => void>> = {
    'a record that leaves no trace in the image': (cluster) => {
      cluster.commit({ kind: 'cancelQueuedMove', topicId, partition: 0 })
    },
    'a live setting': (cluster) => {
      cluster.commit({ kind: 'config', scope: 'broker', name: '', key: 'log.retention.ms', value: '5' })
    },
    'a new topic setting': (cluster) => {
      cluster.commit({ kind: 'config', scope: 'topic', name: topicId, key: 'flush.ms', value: '5' })
    },
    'a membership': ({ levels, voter }) => {
      voter.membership = { ...voter.membership, index: 2 }
      levels.checkController(voter)
    },
    'a list of voters on a broker': ({ levels }) => {
      levels.checkBroker({ name: 'b1', dir: '/b1', disk })
    },
    'a load report': ({ levels }) => {
      levels.checkSent({ name: 'b1' }, methods.brokerLink.reportLoad.path)
    }
  }

  for (const [name, use] of Object.entries(USES)) {
    it(`reports ${name} at level 1, but not at level 2`, () => {
      const old = new ModelCluster()
      const finalized = new ModelCluster()
      finalized.commit({ kind: 'featureLevel', level: 2 })
      use(finalized)
      expect([...old.violations, ...finalized.violations]).to.deep.equal([])
      use(old)
      expect(old.violations.join()).to.match(/^M11: a newer feature is used at feature level 1/)
    })
  }
})

describe('move concurrency checker', () => {
  let cluster: ModelCluster

  beforeEach(() => {
    cluster = new ModelCluster()
    cluster.commit({ kind: 'featureLevel', level: 2 })
    cluster.move(0, 3)
  })

  it('reports a leader that sends too many partitions', () => {
    cluster.move(1, 4)
    expect(cluster.violations.join()).to.match(/^B2: .* broker 1 sends 2 partitions/)
  })

  it('reports a broker that receives too many partitions', () => {
    cluster.move(2, 3)
    expect(cluster.violations.join()).to.match(/^B2: .* broker 3 receives 2 partitions/)
  })

  it('accepts moves between other brokers, next to a stalled move, and by an admin request', () => {
    cluster.move(2, 4)
    cluster.commit({ kind: 'brokerChange', brokerId: 3, brokerEpoch: 1, fenced: true })
    cluster.move(1, 2)
    cluster.move(0, 4, { kind: 'request', requestId: 'r', command: 'movePartitions', reply: '[]' })
    expect(cluster.violations).to.deep.equal([])
  })
})
