// Tests which unauthenticated connections a secure gRPC listener keeps open for their health checks.

import { expect } from 'chai'

import { noop } from '../../../../../src/lib/base/async.ts'
import { unary } from '../../../../../src/lib/ports.ts'
import { methods } from '../../../../../src/lib/rpc/protos.ts'
import type { FrameClient } from './frame-client.ts'
import { eventually, listenerFixture } from './listener-fixture.ts'

const CHECK = '/grpc.health.v1.Health/Check'
const { produce } = methods.data
const HANDLER = { ...unary(produce, () => Promise.resolve({ partitions: [] })), authenticate: () => Promise.resolve() }

async function call(client: FrameClient, path: string): Promise<FrameClient> {
  client.queue(client.open(path), new Uint8Array(0), true)
  await client.roundTrip()
  return client
}

describe('health checks on a secure listener', () => {
  const { listen } = listenerFixture('health-checks')

  it('keep a connection open without a warning, unless it does anything else @slow', async () => {
    const quiet = await listen([HANDLER], { isSecure: true })
    const checker = await call(quiet.connect(), CHECK)
    for (let count = 0; count < 10; count++) await call(checker, CHECK)
    const { connect } = await listen([HANDLER], { isSecure: true })
    const silent = connect()
    const otherCallFirst = connect()
    const otherCallLater = connect()
    const hoarder = connect()
    await call(await call(otherCallFirst, '/unknown/Method'), CHECK)
    for (const path of [CHECK, '/unknown/Method', CHECK]) await call(otherCallLater, path)
    for (let count = 0; count < 10; count++) hoarder.open(CHECK)
    const others = [silent, otherCallFirst, otherCallLater, hoarder]
    await eventually(() => others.every(({ socket }) => socket.destroyed), noop, 60_000)
    expect([quiet.warnings, checker.socket.destroyed]).to.deep.equal([[], false])
  })

  for (const limit of ['connections', 'connectionsPerAddress']) {
    it(`do not lock out a client at the limit of ${limit}`, async () => {
      const { connect } = await listen([HANDLER], { isSecure: true, limits: { [limit]: 2 } })
      const user = await call(await call(connect(), CHECK), produce.path)
      const checker = await call(connect(), CHECK)
      const newcomer = await call(connect(), produce.path)
      await eventually(() => checker.socket.destroyed || newcomer.socket.destroyed)
      expect([user, checker, newcomer].map(({ socket }) => socket.destroyed)).to.deep.equal([false, true, false])
    })
  }
})
