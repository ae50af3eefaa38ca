// Tests that each verdict is rejected if it contradicts the truth. `data-losses.test.ts` covers the truth about losses.

import { expect } from 'chai'

import type { HealthProblemCode } from '../../../../src/client/admin/health-types.ts'
import type { BrokerImage } from '../../../../src/lib/metadata/image.ts'
import { storeJobLossRecord } from '../../../../src/lib/metadata/job-loss.ts'
import { settled, type ReplicationFixture } from './replication-fixture.ts'
import { findDisplacement, findFalseVerdict } from './verdicts.ts'

function judge(
  { brokers, partition: { image }, replication: { losses } }: ReplicationFixture,
  codes: readonly HealthProblemCode[] = [],
  incomplete: readonly string[] = []
): string | undefined {
  const health = { healthy: codes.length === 0, problems: codes.map((code) => ({ code, message: '' })) }
  const serving = new Map(brokers.map(({ id }) => [id, { id, fenced: false } as BrokerImage]))
  return findFalseVerdict({
    image: { ...image, brokers: serving },
    brokers,
    losses,
    settled: { health, incomplete: new Set(incomplete) }
  })
}

describe('verdict checker', () => {
  it('accepts a healthy cluster, unless a reader misses a record', () => {
    expect(judge(settled())).to.equal(undefined)
    expect(judge(settled(), [], ['t-0'])).to.match(/V1: t-0 has lost committed records/)
  })

  it('expects the health check to report corrupt records, and nothing without a cause', () => {
    const fixture = settled()
    expect(judge(fixture, ['data-loss'])).to.match(/V2: .* reports data-loss without a cause/)
    Object.assign(fixture.brokers[0].replica.log, { corruptRanges: [{}] })
    expect(judge(fixture)).to.match(/V1: .* does not report records-corrupt/)
    expect(judge(fixture, ['records-corrupt'])).to.equal(undefined)
  })

  it('accepts a report of corruption only after a fault that can cause it', () => {
    const fixture = settled()
    Object.assign(fixture.brokers[0], { loggedProblems: new Set(['found corrupt records on disk']) })
    expect(judge(fixture)).to.match(/V2: b1 has reported corrupt records/)
    Object.assign(fixture.brokers[0].disk, { mayBeCorrupt: true })
    expect(judge(fixture)).to.equal(undefined)
  })

  it('expects an election if a healthy replica is eligible, or a complete volume has returned', () => {
    const fixture = settled()
    const [first, second] = fixture.brokers
    fixture.partition.commit({ leader: -1, isr: [], eligible: [1] })
    expect(judge(fixture)).to.match(/V1: .* does not report leaderless/)
    expect(judge(fixture, ['leaderless'])).to.match(/V3: t-0 has no leader, although b1/)
    first.disk.damagedPaths = new Set([first.dir])
    expect(judge(fixture, ['leaderless'])).to.equal(undefined)
    Object.assign(second.disk, { intactLogs: new Set(['T:0']) })
    expect(judge(fixture, ['leaderless'])).to.match(/V3: t-0 has no leader, although b2/)
  })

  it('expects a move to finish unless a target is damaged', () => {
    const fixture = settled()
    const target = fixture.brokers[2]
    fixture.partition.commit({ isr: [1, 2], adding: [3], removing: [2] })
    expect(judge(fixture)).to.match(/V3: the move of t-0 does not finish/)
    target.disk.damagedPaths = new Set([target.dir])
    expect(judge(fixture)).to.equal(undefined)
  })

  it('expects a record and a health notice for lost jobs, and a cause for each record', () => {
    const {
      brokers,
      partition,
      replication: { losses }
    } = settled()
    const at = { topic: 't', topicId: 'T', partition: 0, group: 'g', fromOffset: 0, toOffset: 1 }
    const { key, name, value } = storeJobLossRecord({ ...at, cause: 'deleted', acknowledged: false })
    const configs = { ...partition.image.configs, brokers: new Map([[Number(name), new Map([[key, value!]])]]) }
    const jobs = { findUnrecorded: () => undefined, wasPossible: () => true }
    const evidence = { image: { ...partition.image, configs }, brokers, losses, jobs }
    expect(findFalseVerdict(evidence)).to.equal(undefined)
    expect(findFalseVerdict({ ...evidence, jobs: { ...jobs, findUnrecorded: () => 'job' } })).to.match(/^V5/)
    expect(findFalseVerdict({ ...evidence, jobs: { ...jobs, wasPossible: () => false } })).to.match(/^V6/)
    const healthy = { health: { healthy: true, problems: [] }, incomplete: new Set<string>() }
    expect(findFalseVerdict({ ...evidence, settled: healthy })).to.match(/^V1: .* job-loss/)
  })

  it('lets an older copy take over only from a fenced broker', () => {
    const {
      brokers: [clone],
      partition: { image }
    } = settled()
    Object.assign(clone.disk, { isOutdated: true })
    const at = (offset: number, address: string, fenced: boolean) => ({
      ...image,
      offset,
      brokers: new Map([[1, { address, fenced } as BrokerImage]])
    })
    expect(findDisplacement(at(1, 'original', false), at(2, 'clone', true), clone)).to.match(/^V4/)
    expect(findDisplacement(at(1, 'original', true), at(2, 'clone', true), clone)).to.equal(undefined)
  })
})
