// A TCP relay on loopback that delays both directions, so that a client of the `publish` drill is far from its proxy.

import { connect, createServer, type Socket } from 'node:net'
import { pipeline } from 'node:stream'

import { parseAddress } from '../../lib/base/address.ts'
import { noop, sleep } from '../../lib/base/async.ts'
import { PortReservations } from '../../lib/os/port-reservations.ts'
import { bind } from '../../lib/os/sockets.ts'
import type { Timers } from '../../lib/ports.ts'
import { LOOPBACK } from '../local/local-hosts.ts'

/** The link stops reading from a sender while this many of its chunks are in transit. */
const CHUNKS_IN_TRANSIT_MAX = 256

/** Forwards the connections to its own address to `target`, until `use` has finished. */
export async function withDelayedLink<T>(
  { roundTripMs, target, timers }: { readonly roundTripMs: number; readonly target: string; readonly timers: Timers },
  use: (address: string) => Promise<T>
): Promise<T> {
  const sockets = new Set<Socket>()
  const delay = (bytes: Buffer) => sleep(timers, roundTripMs / 2).then(() => bytes)
  const relay = (from: Socket, to: Socket) => {
    sockets.add(from)
    from.once('close', () => sockets.delete(from))
    // `map` keeps the order of the chunks. An error closes both sockets, which is all that the peers need.
    pipeline(from.map(delay, { concurrency: CHUNKS_IN_TRANSIT_MAX }), to, noop)
  }
  const server = createServer({ noDelay: true }, (incoming) => {
    const outgoing = connect({ ...parseAddress(target)!, noDelay: true })
    relay(incoming, outgoing)
    relay(outgoing, incoming)
  })
  const ports = new PortReservations()
  try {
    return await use(await bind(server, `${LOOPBACK}:${await ports.reserve()}`))
  } finally {
    server.close()
    for (const socket of sockets) socket.destroy()
    await ports.release()
  }
}
