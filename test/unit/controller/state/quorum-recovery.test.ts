// Tests the metadata after a quorum recovery, and the leader election based on log end offsets.

import { expect } from 'chai'

import { dropIneffectiveSettings } from '../../../../controller/state/broker-settings.ts'
import { recoveredImage } from '../../../../controller/state/recovered-metadata.ts'
import type { ReportedLog } from '../../../../controller/state/leaders/recovery-elections.ts'
import { RECOVERY_GAP } from '../../../../src/lib/metadata/recovered-partition.ts'
import { StateCluster } from './cluster.ts'

describe('metadata of a recovered quorum', () => {
  const EPOCH = RECOVERY_GAP + 100
  let cluster: StateCluster
  beforeEach(() => {
    cluster = new StateCluster().brokers(1, 2, 3)
  })

  function recover(): void {
    cluster.image = recoveredImage(cluster.image, EPOCH)
    cluster.brokers(1, 2, 3)
  }

  /** Submits one report per broker, starting with broker 1, and returns the resulting leader. */
  function elect(...reports: readonly Partial<ReportedLog & { lastEpoch: number }>[]): number {
    return cluster.compare(
      ...reports.map(({ lastEpoch: epoch = 5, ...more }, at) =>
        cluster.report(at + 1, { epochs: [{ epoch, startOffset: 0 }], ...more })
      )
    )
  }

  it('keeps cleanup paused when an upgrade from feature level 1 is finalized', () => {
    const image = recoveredImage({ ...cluster.image, featureLevel: 1 }, EPOCH)
    expect(image.configs.cluster.get('log.cleanup.paused')).to.equal('true')
    expect(dropIneffectiveSettings(image, 2)).to.deep.equal([])
  })

  it("resumes producer ids at 1,000 times the epoch, and keeps the surviving controller's settings", () => {
    cluster.create('t', { configs: [{ key: 'retention.ms', value: '1000' }] })
    const { configs } = cluster.image
    recover()
    expect(cluster.image.nextProducerId).to.equal(1_000 * EPOCH)
    expect(cluster.image.configs).to.deep.equal({ ...configs, cluster: new Map([['log.cleanup.paused', 'true']]) })
  })

  it('has all earlier records searched for delayed jobs, because the mark of a topic may be lost', () => {
    cluster.create('t')
    cluster.image = { ...cluster.image, featureLevel: 3 }
    recover()
    const [topic] = cluster.image.topics.values()
    expect(topic!.firstCheckedEpochs).to.deep.equal(topic!.partitions.map(() => EPOCH))
  })

  it('has the ACLs of the surviving controller, including one that was revoked after it stopped', () => {
    const acl = {
      principal: 'User:alice',
      host: '*',
      operation: 'READ',
      permission: 'ALLOW',
      resourceType: 'TOPIC',
      resourceName: 't',
      patternType: 'LITERAL'
    } as const
    cluster.run({ kind: 'createAcls', acls: [acl] })
    recover()
    expect([...cluster.image.acls.values()]).to.deep.equal([acl])
  })

  it('elects the most up-to-date remaining replica when a broker returns with an empty directory', () => {
    cluster.topic([1, 2, 3])
    recover()
    cluster.fence(1)
    cluster.register(1, { incarnationId: 'new', directoryId: 'another' })
    cluster.unfence(1)
    expect(elect({ lastEpoch: -1, endOffset: 0 }, {}, { endOffset: 11 })).to.equal(3)
  })

  it('elects once, comparing last epoch before log length, regardless of the previous ISR', () => {
    cluster.topic([1, 2, 3], [1])
    recover()
    expect(elect({ lastEpoch: 4, endOffset: 99 }, {}, { endOffset: 11 })).to.equal(3)
    expect(cluster.partition()).to.deep.include({ isr: [3], leaderEpoch: EPOCH + 1 })
    expect(elect({}, {}, {})).to.equal(3)
  })

  it('waits for a current report from every replica, each of which must be unfenced', () => {
    cluster.topic([2, 1, 3])
    recover()
    expect([elect({}, {}), elect({}, {}, { brokerEpoch: 1 }), elect({}, {}, { leaderEpoch: 5 })]).to.deep.equal([
      -1, -1, -1
    ])
    cluster.fence(3)
    expect(elect({}, {}, { endOffset: 11 })).to.equal(-1)
    cluster.unfence(3)
    expect(elect({}, {}, {})).to.equal(2)
  })

  it('does not elect the first broker that returns, even if unclean elections are enabled', () => {
    cluster.create('t', { configs: [{ key: 'unclean.leader.election.enable', value: 'true' }] })
    recover()
    expect(cluster.partition().leader).to.equal(-1)
  })

  it("keeps waiting for the log ends when a broker's file enables unclean elections", () => {
    cluster.create('t')
    recover()
    const file = new Map([['unclean.leader.election.enable', 'true']])
    cluster.run({ kind: 'publishBrokerFile', brokerId: 3, brokerEpoch: cluster.epoch(3), file })
    expect(cluster.partition().leader).to.equal(-1)
  })

  it('does not elect a leader for a partition that had lost its last in-sync replica', () => {
    cluster.topic([1, 2, 3], [1]).fence(1)
    cluster.register(1, { incarnationId: 'new', directoryId: 'another' })
    recover()
    expect(elect({}, {}, {})).to.equal(-1)
  })
})
