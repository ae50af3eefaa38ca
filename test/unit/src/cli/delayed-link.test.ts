// Tests the delayed link of the `publish` drill, with real sockets and virtual time.

import { expect } from 'chai'
import { once } from 'node:events'
import { connect, createServer, type Socket } from 'node:net'
import { setTimeout as delay } from 'node:timers/promises'

import { withDelayedLink } from '../../../../src/cli/drill-proxy/delayed-link.ts'
import { parseAddress } from '../../../../src/lib/base/address.ts'
import { PortReservations } from '../../../../src/lib/os/port-reservations.ts'
import { bind } from '../../../../src/lib/os/sockets.ts'
import { FakeTime } from '../../../support/fake-time.ts'

describe('the delayed link of the publish drill', () => {
  const ports = new PortReservations()
  const server = createServer()
  let target: string
  before(async () => {
    target = await bind(server, `127.0.0.1:${await ports.reserve()}`)
  })
  after(async () => {
    server.close()
    await ports.release()
  })

  it('delays overlapping chunks by half a round trip in each direction, and passes a reset on', async () => {
    const time = new FakeTime()
    const untilInTransit = async (chunks: number) => {
      while (time.pending !== chunks) await delay(1)
    }
    await withDelayedLink({ target, roundTripMs: 40, timers: time }, async (address) => {
      const client = connect({ ...parseAddress(address)!, noDelay: true })
      const [accepted] = (await once(server, 'connection')) as [Socket]
      for (const [from, to] of [
        [client, accepted],
        [accepted, client]
      ] as const) {
        from.write('a')
        await untilInTransit(1)
        await time.advance(19)
        from.write('b')
        await untilInTransit(2)
        for (const [text, ms] of [
          ['a', 1],
          ['b', 19]
        ] as const) {
          const [chunks] = await Promise.all([once(to, 'data'), time.advance(ms)])
          expect(String(chunks[0])).to.equal(text)
        }
      }
      accepted.resetAndDestroy()
      await once(client, 'close')
    })
  })
})
