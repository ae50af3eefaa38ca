// Tests when holds cause a warning, and what metrics and callers see of them.

import { expect } from 'chai'

import { HoldMonitor, type HoldMonitorDependencies } from '../../../../../broker/replica/status/hold-monitor.ts'
import { NODE } from '../../../../../src/lib/base/principal.ts'
import { createMetrics } from '../../../../../src/lib/observe/metrics.ts'
import { FakeTime } from '../../../../support/fake-time.ts'

const NO_WARNING = '{topic="",reason=""} 0'

const hold = (kind: string, bytes: number, name = '') => ({
  kind,
  name,
  bytes,
  localBytes: bytes,
  blocks: ['logStart']
})

function monitorOf(topics: Record<string, ReturnType<typeof hold>[]>) {
  const state = { nowMs: 0, spareBytes: 9_000, diskSpace: { totalBytes: 10_000 } }
  const metrics = createMetrics()
  const log = { isOpen: true, logStartOffset: 0, logEndOffset: 1 }
  const monitor = new HoldMonitor({
    access: { isAuthorized: (_principal: unknown, _action: string, name: string) => name !== 'secret' },
    clock: { monotonicMs: () => state.nowMs },
    logs: state,
    metrics,
    replicas: {
      partitions: () =>
        Object.entries(topics).map(([topic, holds]) => ({
          topic,
          log: { ...log, cleanup: { hasHolds: true, plan: { holds } } }
        }))
    },
    timers: new FakeTime()
  } as unknown as HoldMonitorDependencies)
  const samples = async (name = 'weir_log_hold_warning') => {
    await monitor.measure()
    return (await metrics.render())
      .split('\n')
      .flatMap((line) => (line.startsWith(name) ? line.slice(name.length) : []))
  }
  return { monitor, samples, state }
}

describe('HoldMonitor', () => {
  it('warns about the topics whose jobs fill the disk, and counts overlapping holds once', async () => {
    const { samples, state } = monitorOf({
      big: [hold('queue', 1_000, 'a'), hold('queue', 900, 'b')],
      small: [hold('delayed-job', 10)],
      tiered: [hold('tier', 5_000)]
    })
    expect(await samples()).to.deep.equal([NO_WARNING])
    expect(await samples('weir_log_held_bytes')).to.include('{topic="big",kind="queue"} 1000')
    state.spareBytes = 5_000
    expect(await samples()).to.deep.equal(['{topic="big",reason="large"} 1'])
  })

  it('warns once the queues have been unknown for 15 minutes without interruption', async () => {
    const topics = { t: [hold('unknown-queues', 1)] }
    const { samples, state } = monitorOf(topics)
    const at = (minutes: number, kind = 'unknown-queues') => {
      state.nowMs = minutes * 60_000
      topics.t = [hold(kind, 1)]
      return samples()
    }
    for (const early of [await at(0), await at(5, 'queue'), await at(10), await at(24)])
      expect(early).to.deep.equal([NO_WARNING])
    expect(await at(25)).to.deep.equal(['{topic="t",reason="unknown"} 1'])
  })

  it('hides the names that the caller may not describe', async () => {
    const { monitor } = monitorOf({ secret: [hold('queue', 7, 'secret')] })
    await monitor.measure()
    const holds = [{ kind: 'queue', group: '', sizeBytes: 7, localBytes: 7 }]
    expect(monitor.describe(NODE)).to.deep.equal([{ topic: '', jobBytes: 7, warning: '', holds }])
  })
})
