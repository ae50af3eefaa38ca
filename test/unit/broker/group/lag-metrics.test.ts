// Tests the consumer lag metrics, which report a record count and an age for each topic. Deleting a group removes its
// metrics.

import { expect } from 'chai'

import { ok } from '../../../../src/lib/base/error-code.ts'
import { createMetrics } from '../../../../src/lib/observe/metrics.ts'
import { GroupLagMetrics } from '../../../../broker/wiring/group-lag.ts'
import { FakeTime } from '../../../support/fake-time.ts'
import { TestMember } from './consumer-test-member.ts'
import { CoordinatorFixture } from './coordinator-fixture.ts'

const NONE = { code: 0, name: 'NONE', message: '', hint: '', leader: null, retriable: false }

describe('the lag of groups in /metrics', () => {
  it('is reported for each topic, even when it is 0, until the group is deleted', async () => {
    const time = new FakeTime()
    const metrics = createMetrics()
    const committed = new Map([
      ['late', [3, 5]],
      // Kafka clients can commit -1, which means that there is no offset.
      ['done', [10, -1]]
    ])
    const measure = new GroupLagMetrics({
      clock: time,
      timers: time,
      metrics,
      groups: {
        listActivity: () => ok([...committed.keys()].map((groupId) => ({ groupId, hasMembers: true }))),
        fetchOffsets: ({ groupId }: { readonly groupId: string }) =>
          Promise.resolve(
            ok((committed.get(groupId) ?? []).map((offset, partition) => ({ topic: 't', partition, offset })))
          )
      },
      brokerCalls: {
        callLeaders: (_method: unknown, requested: readonly { readonly offset: number }[]) =>
          Promise.resolve(
            requested.map(({ offset }) => ({
              status: NONE,
              records: 10 - offset,
              timestamp: offset === 10 ? -1 : time.wallMs() - 1_000 * offset
            }))
          )
      }
    } as unknown as ConstructorParameters<typeof GroupLagMetrics>[0])
    const lines = async () =>
      (await metrics.render())
        .split('\n')
        .filter((line) => /^weir_group_lag_(ms|records)/.test(line))
        .sort()
    await measure.measure()
    expect(await lines()).to.deep.equal([
      'weir_group_lag_ms{group="done",topic="t"} 0',
      'weir_group_lag_ms{group="late",topic="t"} 5000',
      'weir_group_lag_records{group="done",topic="t"} 0',
      'weir_group_lag_records{group="late",topic="t"} 12'
    ])
    committed.delete('late')
    await measure.measure()
    expect(await lines()).to.deep.equal([
      'weir_group_lag_ms{group="done",topic="t"} 0',
      'weir_group_lag_records{group="done",topic="t"} 0'
    ])
  })

  for (const [abandoned, partitions] of [
    [210, 50],
    [1_010, 1]
  ] as const) {
    it(`includes a live group and a recent one behind ${abandoned} abandoned groups`, async () => {
      const fixture = await new CoordinatorFixture().start()
      fixture.setTopic('t', partitions)
      const commit = (groupId: string) =>
        fixture.groups.commit({
          groupId,
          memberId: '',
          groupInstanceId: null,
          generationIdOrMemberEpoch: -1,
          retentionTimeMs: -1,
          offsets: Array.from({ length: partitions }, (_, partition) => ({
            topic: 't',
            partition,
            offset: 1,
            leaderEpoch: -1,
            metadata: ''
          }))
        })
      for (let index = 0; index < abandoned; index++) await commit(`abandoned-${index}`)
      await commit('g')
      await new TestMember(fixture, 'stuck').join()
      await fixture.time.advance(1_000)
      await commit('recent')
      const metrics = createMetrics()
      await new GroupLagMetrics({
        clock: fixture.time,
        timers: fixture.time,
        metrics,
        groups: fixture.groups,
        brokerCalls: {
          callLeaders: (_method: unknown, requested: readonly unknown[]) =>
            Promise.resolve(requested.map(() => ({ status: NONE, records: 1, timestamp: -1 })))
        }
      } as unknown as ConstructorParameters<typeof GroupLagMetrics>[0]).measure()
      const lines = (await metrics.render()).split('\n').filter((line) => line.startsWith('weir_group_lag_'))
      expect(lines.filter((line) => /records\{group="(g|recent)"/.test(line))).to.have.length(2)
      expect(lines).to.include('weir_group_lag_omitted_groups{state="idle"} 11')
      expect(lines).to.include('weir_group_lag_omitted_groups{state="active"} 0')
      fixture.close()
    })
  }
})
