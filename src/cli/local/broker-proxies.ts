// TCP proxies in front of the brokers of a local cluster, which let a drill simulate network partitions without root
// privileges. Each broker advertises its proxy's address. A proxy distinguishes inter-broker connections from client
// connections by looking up the process that opened them.
//
// During a simulated partition, the proxy stops forwarding but keeps connections open, as TCP does under packet loss.

import { connect, createServer, type Server, type Socket } from 'node:net'

import { parseAddress } from '../../lib/base/address.ts'
import { deferred, noop } from '../../lib/base/async.ts'
import type { BrokerNetwork, CutDirection } from '../../drill/isolation.ts'
import { bind } from '../../lib/os/sockets.ts'
import { canSeeConnections, findConnectionOwner } from './port-probes.ts'
import type { LocalNode } from './local-node.ts'
import { freePorts } from './local-ports.ts'
import { UsageError } from '../parse.ts'

type ProxiedBroker = Pick<LocalNode, 'id' | 'pid' | 'grpc'>

/** One direction of a proxied connection. `from` and `to` are broker ids, or undefined for a client. */
interface ProxyFlow {
  readonly source: Socket
  readonly target: Socket
  readonly from: number | undefined
  readonly to: number | undefined
  isForwarding: boolean
}

export class BrokerProxies implements BrokerNetwork {
  /** The `host:port` of each broker's proxy, in broker order. */
  readonly addresses: string[] = []
  readonly #servers: Server[] = []
  readonly #sockets = new Set<Socket>()
  readonly #flows = new Set<ProxyFlow>()
  readonly #brokers = deferred<readonly ProxiedBroker[]>()
  #cut: { readonly brokerId: number; readonly direction: CutDirection } | undefined

  /**
   * Starts the proxies. They forward no data until `forwardTo` is called. Throws UsageError if the system is not Linux.
   */
  static async listen(brokers: number): Promise<BrokerProxies> {
    if (!canSeeConnections()) {
      throw new UsageError('this drill requires /proc/net/tcp to distinguish brokers from clients', 'run it on Linux')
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

  forwardTo(brokers: readonly ProxiedBroker[]): void {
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
    // Errors need no handling because a 'close' event always follows.
    socket.on('error', noop).once('close', () => {
      this.#sockets.delete(socket)
    })
  }

  #forward(incoming: Socket, broker: ProxiedBroker, all: readonly ProxiedBroker[]): void {
    if (incoming.destroyed) return
    const pid = findConnectionOwner(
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

  #addFlow(flow: ProxyFlow): void {
    this.#flows.add(flow)
    flow.source.once('close', () => {
      this.#applyCut(flow)
    })
    this.#applyCut(flow)
  }

  #applyCut(flow: ProxyFlow): void {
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

  #isCut({ from, to }: ProxyFlow): boolean {
    if (this.#cut === undefined || from === undefined || to === undefined || from === to) return false
    const { brokerId, direction } = this.#cut
    return (from === brokerId && direction !== 'inbound') || (to === brokerId && direction !== 'outbound')
  }
}
