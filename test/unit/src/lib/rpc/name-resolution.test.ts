// Tests both transports over loopback with a fake DNS that hangs, fails or changes its answer.

import dns, { type LookupAddress } from 'node:dns'
import { once } from 'node:events'
import { createServer, Socket } from 'node:net'
import { callbackify } from 'node:util'

import { expect } from 'chai'

import { parseAddress } from '../../../../../src/lib/base/address.ts'
import { deferred, noop } from '../../../../../src/lib/base/async.ts'
import { stream, type Peer } from '../../../../../src/lib/ports.ts'
import { grpcNetwork } from '../../../../../src/lib/rpc/grpc-network.ts'
import { socketLookup } from '../../../../../src/lib/rpc/name-resolution.ts'
import { methods } from '../../../../../src/lib/rpc/protos.ts'
import { requireLoopbackAddress } from '../../../../support/host-features.ts'
import { until } from '../../../../support/ledger.ts'

const OLD = '127.0.0.1'
const NEW = '127.0.0.2'
const realLookups = [dns.lookup, dns.promises.lookup]
let hosts = 0

/** Resolves with the IP address of the server that responds, or with an error message. */
function ping(peer: Peer): Promise<string> {
  return new Promise((resolve) => {
    const pings = peer.open(methods.replica.ping)
    pings.handle({
      message: ({ withoutController }) => {
        resolve(withoutController === true ? NEW : OLD)
        pings.destroy('done')
      },
      close: (error) => resolve(String(error))
    })
    pings.send({ brokerId: 1 })
  })
}

function untilReaches(peer: Peer, ip: string): Promise<void> {
  return until(() => ping(peer).then((result) => (result === ip ? undefined : result)))
}

for (const transport of ['direct connections', 'gRPC']) {
  describe(`name resolution for ${transport}`, () => {
    const network = grpcNetwork(transport === 'gRPC' ? { direct: new Map() } : {})
    const cleanups: (() => unknown)[] = []
    let answer: () => Promise<string>
    let lookups = 0
    let port = 0
    const fail = () => Promise.reject(new Error('getaddrinfo EAI_AGAIN'))
    const listen = async (ip: string) => {
      const listener = await network.listen(`${ip}:${port}`, [
        stream(methods.replica.ping, (pings) => {
          pings.handle({ message: () => void pings.send({ withoutController: ip === NEW }), close: noop })
        })
      ])
      cleanups.push(() => listener.close(0))
      port = parseAddress(listener.address)!.port
    }
    const dial = () => {
      const peer = network.dial(`node-${hosts}.invalid:${port}`)
      cleanups.push(() => peer.close())
      return peer
    }
    /** Changes the behavior of DNS, and expects new connections to work up to and after the next lookup. */
    const expectOldAddressWith = async (next: typeof answer) => {
      expect(await ping(dial())).to.equal(OLD)
      answer = next
      lookups = 0
      await until(async () => {
        await ping(dial())
        return lookups > 0 ? undefined : 'no lookup'
      })
      expect(await ping(dial())).to.equal(OLD)
    }

    beforeEach(async () => {
      hosts++
      port = 0
      answer = () => Promise.resolve(OLD)
      await listen(OLD)
      const lookup = async () => {
        lookups++
        return (await answer()).split(',').map((address) => ({ address, family: 4 }))
      }
      Object.assign(dns.promises, { lookup })
      Object.assign(dns, {
        lookup: (host: string, options: object, done: (error: unknown, all?: LookupAddress[]) => void) => {
          if (host.endsWith('.invalid')) callbackify(lookup)(done)
          else Reflect.apply(realLookups[0]!, dns, [host, options, done].filter(Boolean))
        }
      })
    })
    afterEach(async () => {
      for (const cleanup of cleanups.splice(0).toReversed()) await cleanup()
      Object.assign(dns, { lookup: realLookups[0] })
      Object.assign(dns.promises, { lookup: realLookups[1] })
    })

    it('connects to the last good address while lookups fail', () => expectOldAddressWith(fail))

    it('connects to the last good address while a lookup hangs, and leaves it if it was outdated', async function () {
      await requireLoopbackAddress(this, NEW)
      const hanging = deferred<string>()
      cleanups.push(() => hanging.resolve(NEW))
      await listen(NEW)
      await expectOldAddressWith(() => hanging.promise)
      const peer = dial()
      const closed = new Promise((close) => peer.open(methods.replica.ping).handle({ message: noop, close }))
      expect(await ping(peer)).to.equal(OLD)
      hanging.resolve(NEW)
      await untilReaches(peer, NEW)
      // A gRPC channel lets its open calls finish.
      if (transport !== 'gRPC') expect(String(await closed)).to.include(`has changed to ${NEW}`)
    })

    it('tries every address of a name, and reports why all of them failed', async function () {
      await requireLoopbackAddress(this, NEW)
      answer = () => Promise.resolve(`${NEW},${OLD}`)
      const closeListener = cleanups.pop()!
      expect(await ping(dial()).finally(closeListener)).to.equal(OLD)
      expect(await ping(dial())).to.include('ECONNREFUSED')
    })

    it('reports a name that does not resolve, and connects once it does', async () => {
      answer = fail
      const peer = dial()
      expect(await ping(peer)).to.include('EAI_AGAIN')
      answer = () => Promise.resolve(OLD)
      await untilReaches(peer, OLD)
    })

    if (transport !== 'gRPC') {
      it('aborts a pending TCP handshake when the address changes', async () => {
        const socket = Object.assign(new Socket(), { connecting: true })
        socketLookup(() => socket)(`node-${hosts}.invalid`, {}, () => {
          answer = () => Promise.resolve(NEW)
        })
        expect(String(await once(socket, 'error'))).to.include(`has changed to ${NEW}`)
      })
      return
    }

    it('follows a changed address while the previous one does not respond', async function () {
      await requireLoopbackAddress(this, NEW)
      const silent = createServer((socket) => {
        cleanups.push(() => socket.destroy())
        socket.on('error', noop)
        answer = () => Promise.resolve(OLD)
      })
      cleanups.push(() => silent.close())
      await once(silent.listen(port, NEW), 'listening')
      answer = () => Promise.resolve(NEW)
      await untilReaches(dial(), OLD)
    })
  })
}
