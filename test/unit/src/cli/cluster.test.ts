// Tests the output, exit codes and --wait option of `weir cluster health`. The health rules are tested in
// test/unit/src/client.

import { expect } from 'chai'

import { weirError } from '../../../../src/lib/base/error-code.ts'
import { addCluster } from '../../../../src/cli/commands/cluster.ts'
import { assessHealth } from '../../../../src/client/admin/health-assessment.ts'
import type { ClusterObservation } from '../../../../src/client/types.ts'
import { observation } from '../client/observations.ts'
import { FakeWeir, run } from './fake-process.ts'

/** Runs the command on virtual time. Each poll returns the next observation, and the last one repeats. */
async function health(observed: readonly (ClusterObservation | Error)[], ...args: readonly string[]) {
  let calls = 0
  let nowMs = 0
  const weir = new FakeWeir({
    describeHealth: () => {
      const next = observed[Math.min(calls++, observed.length - 1)]!
      return next instanceof Error ? Promise.reject(next) : Promise.resolve(assessHealth(next))
    }
  })
  const ran = await run([addCluster], ['cluster', 'health', ...args], {
    weir,
    io: {
      nowMs: () => nowMs,
      sleep: (ms) => Promise.resolve(void (nowMs += ms))
    }
  })
  return { ...ran, nowMs }
}

describe('weir cluster health', () => {
  const failed = observation({ broker: { failedReplicas: 2 } })
  const silence = weirError('REQUEST_TIMED_OUT', 'no node responded')

  it('prints warnings, which do not make a cluster unhealthy', async () => {
    const warned = observation({ controller: { nearlyFull: true }, offsetsReplicas: { now: 1, wanted: 3 } })
    const ran = await health([warned], '--check')
    expect(ran.code).to.equal(0)
    expect(ran.out)
      .to.match(/health +healthy/)
      .and.contain('warning: the volume of controller 2 is nearly full')
      .and.contain('warning: __consumer_offsets has 1 of 3 replicas')
    expect((await health([warned], '--format', 'json')).json()).to.deep.include({
      healthy: true,
      nearlyFull: [2],
      offsetsReplicas: { now: 1, wanted: 3 }
    })
    expect((await health([observation()])).out).not.to.contain('warning')
  })

  it('names the brokers with failed replicas, and exits 4 only with --check', async () => {
    const ran = await health([failed])
    expect(ran.out)
      .to.match(/health +unhealthy/)
      .and.contain('2 has 2 failed replicas')
    const checked = await health([failed], '--check', '--format', 'json')
    expect(checked.json()).to.deep.include({ healthy: false, failed: [{ id: 2, replicas: 2 }] })
    expect([ran.code, checked.code]).to.deep.equal([0, 4])
  })

  it('--wait retries after timeouts and problems, and prints one report', async () => {
    const ran = await health([silence, { probes: [] }, failed, observation()], '--wait', '1m', '--format', 'json')
    expect([ran.code, ran.nowMs]).to.deep.equal([0, 1_500])
    expect(ran.json()).to.include({ healthy: true })
    expect(ran.err).to.contain('waiting: broker 2 has 2 failed')
  })

  it('--wait exits 4 at its deadline, or 3 when no node responds', async () => {
    expect(await health([failed], '--wait', '1200ms')).to.include({ code: 4, nowMs: 1_200 })
    expect(await health([silence], '--wait', '1200ms')).to.include({ code: 3, nowMs: 1_200 })
  })

  it('--wait does not retry a rejected request', async () => {
    const denied = weirError('CLUSTER_AUTHORIZATION_FAILED', 'denied')
    expect(await health([denied], '--wait', '1m')).to.include({ code: 1, nowMs: 0 })
  })
})
