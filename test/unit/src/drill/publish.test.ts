// Tests that each check of the `publish` drill can fail, and that its publishers count failed calls.

import { expect } from 'chai'

import { JAVA_PARTITIONS } from '../../../../src/drill/publish/java-partitions.ts'
import { publishReport, type PublishHistory } from '../../../../src/drill/publish/publish-report.ts'
import { Publishers } from '../../../../src/drill/publish/publishers.ts'
import type { PlacedRecord, RecordsClient } from '../../../../src/drill/publish/records-client.ts'
import { DRILLS } from '../../../../src/drill/scripts.ts'
import { systemClock, systemTimers } from '../../../../src/lib/os/system.ts'

describe('the verdict of the publish drill', () => {
  const script = DRILLS.find(({ name }) => name === 'publish')!
  const [key, partition] = [...JAVA_PARTITIONS][0]!
  const at = (offset: number, value: string): PlacedRecord => ({ key, value, partition, offset })
  const a = at(0, 'a')
  const b = at(1, 'b')
  const misplaced = [{ ...a, partition: partition + 1 }]
  const counts = { calls: 2, retriedCalls: 1, incompleteCalls: {} }
  const outage = { unavailableMs: script.limitMs, catchUpMs: 0, hasRetriedCall: true, hasReopenedStream: true }
  const applying = (...applied: PlacedRecord[]) => ({
    handovers: {
      applied: applied.map((record, index) => ({ ...record, step: `step ${index}` })),
      restarts: 1,
      rebalances: 1,
      joinsMs: [1]
    }
  })
  const reportOf = ({ stored = [a, b], ...changes }: Partial<PublishHistory>) =>
    publishReport(
      { script, seed: 1, trials: 1 },
      {
        acked: [a, b],
        stored,
        receivedByGroup: stored,
        receivedWithoutGroup: stored,
        counts,
        reopenedStreams: 1,
        outages: [outage],
        ...applying(),
        distantProxy: 'haproxy',
        failure: undefined,
        ...changes
      }
    )

  it('is green although the group receives a record twice', () => {
    expect(reportOf({ receivedByGroup: [a, b, a] })).to.include({ verdict: 'green', redeliveredToGroup: 1 })
  })

  it('is green although a handover repeats the newest record of a key, or the group leaves before the end', () => {
    expect(reportOf(applying(a, a, b, b))).to.include({ verdict: 'green' })
    expect(reportOf(applying(a))).to.include({ verdict: 'green' })
  })

  it('is green without HAProxy, and says that it was not covered', () => {
    expect(reportOf({})).to.deep.include({ proxies: ['nginx', 'haproxy'], notCovered: [] })
    const report = reportOf({ distantProxy: 'nginx' })
    expect(report).to.deep.include({ verdict: 'green', proxies: ['nginx'] })
    expect(report.notCovered.join()).to.include('HAProxy')
  })

  const FAILURES: Readonly<Record<string, Partial<PublishHistory>>> = {
    '1 acknowledged but lost': { stored: [a] },
    '1 duplicated': { stored: [a, b, at(2, 'a')] },
    '1 stored but never acknowledged': { stored: [a, b, at(2, 'c')] },
    '1 out of key order': { acked: [b, a] },
    '1 not at the returned position': { acked: [a, at(2, 'b')] },
    "1 not in the Java producer's partition": { acked: misplaced, stored: misplaced },
    '1 missed by the group': { receivedByGroup: [b, b] },
    '1 missed without a group': { receivedWithoutGroup: [a, at(1, 'changed')] },
    '2 repeated or reordered without a group': { receivedWithoutGroup: [b, a, b] },
    '2 applied after a newer record of their key; key order broke after step 2, and after step 3': applying(
      a,
      b,
      a,
      a,
      b
    ),
    '1 skipped in a handover': applying(b),
    'the retry policy completed no interrupted call': { outages: [{ ...outage, hasRetriedCall: false }] },
    'no kill interrupted a stream': { outages: [{ ...outage, hasReopenedStream: false }] },
    'a client gave up': { failure: 'a client gave up' },
    [`publishing stalled for 60000 ms at p99, the limit is ${script.limitMs} ms`]: {
      outages: [{ ...outage, unavailableMs: 60_000 }]
    }
  }
  for (const [reason, changes] of Object.entries(FAILURES)) {
    it(`is red with the reason "${reason}"`, () => {
      expect(reportOf(changes)).to.include({ verdict: 'red', reason })
    })
  }
})

describe('the publishers of the publish drill', () => {
  it('count the calls that the retry policy did not complete, and give up only on a permanent status', async () => {
    const failures = ['INTERNAL', 'FAILED_PRECONDITION'].map((status) => ({ status, details: 'why' }))
    const success = { positions: [], producerToken: Uint8Array.of(1), isRetried: true }
    const client: RecordsClient = {
      proxy: 'nginx',
      publish: async () => failures.shift() ?? success,
      subscribe: () => expect.fail()
    }
    const publishers = new Publishers(
      { client, distantClient: client, rate: 10, clock: systemClock(), timers: systemTimers() },
      'topic'
    )
    await publishers.stop()
    const incompleteCalls = { INTERNAL: 1, FAILED_PRECONDITION: 1 }
    expect(publishers.counts).to.deep.equal({ calls: 6, retriedCalls: 4, incompleteCalls })
    expect(publishers.failure).to.equal('Publish failed with FAILED_PRECONDITION: why')
  })
})
