// A TCP proxy in front of each broker of a local cluster, with which a drill cuts brokers off from each other without
// root. Brokers advertise their proxies. The process that opened a connection tells whether it is one between brokers.
//
// A cut holds bytes back and closes nothing, as TCP does while packets are dropped.

import { connect, createServer, type Server, type Socket } from 'node:net'

import { parseAddress } from '../../base/address.ts'
import { deferred, noop } from '../../base/async.ts'
import type { BrokerNetwork, CutDirection } from '../../drill/isolation.ts'
import { bind } from '../../os/sockets.ts'
import { canSeeConnections, processConnectedFrom } from './listening.ts'
import type { LocalNode } from './local-node.ts'
import { freePorts } from './local-ports.ts'
import { UsageError } from '../parse.ts'

type Broker = Pick<LocalNode, 'id' | 'pid' | 'grpc'>

/** One direction of a connection. The ids are those of brokers; undefined for a client. */
interface Flow {
  readonly source: Socket
  readonly target: Socket
  readonly from: number | undefined
  readonly to: number | undefined
  isForwarding: boolean
}

export class BrokerProxies implements BrokerNetwork {
  /** host:port of the proxy of each broker, in the order of the brokers. */
  readonly addresses: string[] = []
  readonly #servers: Server[] = []
  readonly #sockets = new Set<Socket>()
  readonly #flows = new Set<Flow>()
  readonly #brokers = deferred<readonly Broker[]>()
  #cut: { readonly brokerId: number; readonly direction: CutDirection } | undefined

  /** Connections wait until `forwardTo` is called. Throws UsageError on systems other than Linux. */
  static async listen(brokers: number): Promise<BrokerProxies> {
    if (!canSeeConnections()) {
      throw new UsageError('this drill needs /proc/net/tcp to tell brokers from clients', 'run it on Linux')
    }
    const proxies = new BrokerProxies()
    for (const [index, { grpc }] of (await freePorts({ controllers: 0, brokers })).brokers.entries()) {
      const server = createServer({ noDelay: true, allowHalfOpen: true, pauseOnConnect: true }, (socket) => {
        proxies.#track(socket)
        void proxies.#brokers.promise.then((all) => {
          proxies.#forward(socket, all[index]!, all)
        })
      })
      proxies.#servers.push(server.unref())
      proxies.addresses.push(await bind(server, `127.0.0.1:${grpc}`))
    }
    return proxies
  }

  forwardTo(brokers: readonly Broker[]): void {
    this.#brokers.resolve(brokers)
  }

  isolate(brokerId: number, direction: CutDirection): void {
    this.#cut = { brokerId, direction }
    for (const flow of this.#flows) this.#applyCut(flow)
  }

  heal(): void {
    this.#cut = undefined
    for (const flow of this.#flows) this.#applyCut(flow)
  }

  close(): void {
    for (const server of this.#servers) server.close()
    for (const socket of this.#sockets) socket.destroy()
  }

  #track(socket: Socket): void {
    this.#sockets.add(socket)
    // 'close' follows every error.
    socket.on('error', noop).once('close', () => {
      this.#sockets.delete(socket)
    })
  }

  #forward(incoming: Socket, broker: Broker, all: readonly Broker[]): void {
    if (incoming.destroyed) return
    const pid = processConnectedFrom(
      incoming.remotePort ?? 0,
      incoming.localPort ?? 0,
      all.map((one) => one.pid)
    )
    const caller = all.find((one) => one.pid === pid)?.id
    const outgoing = connect({ ...parseAddress(broker.grpc)!, noDelay: true, allowHalfOpen: true })
    this.#track(outgoing)
    this.#addFlow({ source: incoming, target: outgoing, from: caller, to: broker.id, isForwarding: false })
    this.#addFlow({ source: outgoing, target: incoming, from: broker.id, to: caller, isForwarding: false })
  }

  #addFlow(flow: Flow): void {
    this.#flows.add(flow)
    flow.source.once('close', () => {
      this.#applyCut(flow)
    })
    this.#applyCut(flow)
  }

  #applyCut(flow: Flow): void {
    const { source, target } = flow
    const isCut = this.#isCut(flow)
    if (source.closed && !isCut) {
      this.#flows.delete(flow)
      target.destroySoon()
    } else if (isCut === flow.isForwarding) {
      flow.isForwarding = !isCut
      if (isCut) source.unpipe(target)
      else source.pipe(target)
    }
  }

  #isCut({ from, to }: Flow): boolean {
    if (this.#cut === undefined || from === undefined || to === undefined || from === to) return false
    const { brokerId, direction } = this.#cut
    return (from === brokerId && direction !== 'inbound') || (to === brokerId && direction !== 'outbound')
  }
}
