// Tests the commands and the topic settings of tiered storage.

import { expect } from 'chai'

import { explainIneffective } from '../../../../controller/state/ineffective-settings.ts'
import { recoveredImage } from '../../../../controller/state/recovered-metadata.ts'
import {
  currentArchive,
  NO_TIER,
  recoveredSequence,
  tierHeadOf,
  type HeadProposal,
  type TierHead
} from '../../../../src/lib/metadata/remote.ts'
import { decodeSnapshot, encodeSnapshot } from '../../../../src/lib/metadata/snapshot.ts'
import { nameOf, StateCluster } from './cluster.ts'

const url = 's3://bucket'
const ENABLE = { 'remote.storage.enable': 'true' }
const DISABLE = { 'remote.storage.enable': 'false', 'remote.log.delete.on.disable': 'true' }
const HEAD = { ...NO_TIER, sequence: 1, root: { key: 'a/root', bytes: 1, crc: 2 ** 32 - 1 }, endOffset: 10 }
const NEXT = { baseSequence: 1, head: { ...HEAD, sequence: 2, endOffset: 20 } }

class TierCluster extends StateCluster {
  tiered(): this {
    this.brokers(1, 2).topic([1, 2])
    this.run({ kind: 'publishBrokerFile', ...this.#sender(1), file: new Map([['remote.storage.url', url]]) })
    this.start('a')
    expect(this.set(ENABLE) + this.commit()).to.equal('')
    return this
  }

  start(archiveId: string): string | undefined {
    this.run({ kind: 'startArchive', ...this.#sender(1), archiveId, url })
    return currentArchive(this.image)?.id
  }

  set(values: Record<string, string>, more: { isForMirror?: true } = {}): string {
    const set = Object.entries(values).map(([key, value]) => ({ key, value }))
    const resources = [{ scope: 'topic', name: 't', set, unset: [] }] as const
    return this.run({ kind: 'alterConfigs', resources, validateOnly: false, ...more })[0]!.fault?.message ?? ''
  }

  reportOrphaned(...orphanedTopicIds: string[]): string[] {
    this.run({
      kind: 'commitTiers',
      ...this.#sender(1),
      archiveId: 'a',
      proposals: [],
      sweptTopicIds: [],
      orphanedTopicIds
    })
    return [...this.image.remote.purgedTiers.keys()]
  }

  commit(more: Partial<HeadProposal> = {}, brokerId = 1, archiveId = 'a'): string {
    const { leaderEpoch } = this.partition()
    const proposal = {
      topicId: this.topicId(),
      partition: 0,
      leaderEpoch,
      baseSequence: 0,
      isRecovered: false,
      head: HEAD,
      ...more
    }
    const result = this.try({
      kind: 'commitTiers',
      ...this.#sender(brokerId),
      archiveId,
      proposals: [proposal],
      sweptTopicIds: [],
      orphanedTopicIds: []
    })
    return nameOf(result.ok ? { fault: result.value[0] } : result)
  }

  #sender(brokerId: number) {
    return { brokerId, brokerEpoch: this.epoch(brokerId) }
  }
}

describe('the head of a tier', () => {
  it('changes only for the current leader, archive and sequence', () => {
    const cluster = new TierCluster().tiered()
    expect(cluster.commit(NEXT, 2)).to.equal('FENCED_LEADER_EPOCH')
    expect(cluster.commit({ ...NEXT, leaderEpoch: -1 })).to.equal('FENCED_LEADER_EPOCH')
    expect(cluster.commit({ ...NEXT, baseSequence: 0 })).to.equal('INVALID_UPDATE_VERSION')
    expect(cluster.commit({ ...NEXT, head: { ...NEXT.head, endOffset: 9 } })).to.equal('INVALID_REQUEST')
    expect(cluster.start('b')).to.equal('a')
    expect(cluster.commit(NEXT, 1, 'b')).to.equal('INVALID_REQUEST')
    expect(tierHeadOf(cluster.image, cluster.topicId(), 0)).to.equal(HEAD)
    expect([cluster.commit(NEXT), cluster.commit(NEXT)]).to.deep.equal(['', 'INVALID_UPDATE_VERSION'])
  })

  it('becomes backup-only only once it is empty, and final only while tiering is on', () => {
    const cluster = new TierCluster().tiered()
    const commit = (sequence: number, head: Partial<TierHead>) =>
      cluster.commit({ baseSequence: sequence - 1, head: { ...HEAD, sequence, ...head } })
    expect(commit(2, { isBackupOnly: true })).to.equal('INVALID_REQUEST')
    expect(cluster.set(DISABLE) + commit(2, { root: undefined }) + commit(3, { isBackupOnly: true })).to.equal('')
    const restored = decodeSnapshot(encodeSnapshot(cluster.image), 1_000)
    expect(tierHeadOf(restored, cluster.topicId(), 0)).to.deep.equal({ ...HEAD, sequence: 3, isBackupOnly: true })
    expect(commit(4, {})).to.equal('POLICY_VIOLATION')
    expect(cluster.set(ENABLE) + commit(4, {})).to.equal('')
  })

  it('survives a snapshot', () => {
    const cluster = new TierCluster().tiered()
    cluster.commit(NEXT)
    const after = recoveredImage(cluster.image, 1_000)
    expect(decodeSnapshot(encodeSnapshot(after), 1_000).remote).to.deep.equal(after.remote)
  })

  it('continues in a new archive, above every lost sequence, after a recovery', () => {
    const cluster = new TierCluster().tiered()
    cluster.image = { ...cluster.image, remote: recoveredImage(cluster.image, 1_000).remote }
    expect([cluster.start('a'), cluster.start('b')]).to.deep.equal([undefined, 'b'])
    expect(recoveredSequence(cluster.image)).to.equal(1_001)
    expect(cluster.commit(NEXT, 1, 'b')).to.equal('INVALID_UPDATE_VERSION')
    expect(cluster.commit({ ...NEXT, head: { ...HEAD, sequence: 1_001 } }, 1, 'b')).to.equal('')
  })
})

describe('the settings of a tiered topic', () => {
  it('need a bucket and feature level 3', () => {
    expect(new TierCluster().brokers(1).topic([1]).set(ENABLE)).to.include('needs a bucket')
    expect(new TierCluster(2).brokers(1).topic([1]).set(ENABLE)).to.include('feature level 3')
  })

  it('keep the local limits within the total ones', () => {
    const cluster = new TierCluster().tiered()
    expect(cluster.set({ 'local.retention.ms': '-1' })).to.include('exceeds retention.ms')
    expect(cluster.set({ 'local.retention.bytes': '10' })).to.equal('')
    expect(cluster.set({ 'retention.bytes': '9' })).to.equal('local.retention.bytes=10 exceeds retention.bytes=9')
    expect(cluster.set({ 'retention.bytes': '9' }, { isForMirror: true })).to.equal('')
  })

  it('warn that stopping the uploads suspends the local limits', () => {
    const cluster = new TierCluster().tiered()
    const set = [{ key: 'remote.log.copy.disable', value: 'true' }]
    const warnings = () => explainIneffective(cluster.image, { scope: 'topic', name: 't', set, unset: [] }, () => true)
    expect(warnings()).to.deep.equal([])
    cluster.set({ 'local.retention.ms': '1' })
    expect(warnings()).to.deep.equal(['local.retention.ms has no effect while remote.log.copy.disable is true'])
  })

  it('allow compaction only after the tier was given up and emptied', () => {
    const cluster = new TierCluster().tiered()
    const compact = { 'cleanup.policy': 'delete,compact' }
    expect(cluster.set({ 'remote.storage.enable': 'false' })).to.include('deletes the records')
    expect(cluster.set(DISABLE)).to.equal('')
    expect(cluster.set(compact)).to.include('both compacted and tiered')
    expect(cluster.commit(NEXT)).to.equal('POLICY_VIOLATION')
    expect(cluster.commit({ ...NEXT, head: { ...NO_TIER, sequence: 2 } }) + cluster.set(compact)).to.equal('')
    expect(cluster.set(ENABLE)).to.include('both compacted and tiered')
  })
})

describe('a tier that a broker reports as orphaned', () => {
  it('is purged only if the controller does not know its topic either', () => {
    const cluster = new TierCluster().tiered()
    const unknown = 'f'.repeat(32)
    expect(cluster.reportOrphaned(cluster.topicId(), 'invalid', unknown)).to.deep.equal([unknown])
  })
})
