// The composition root of the schema registry process. It runs TLS and HTTP on the sockets that the broker hands over.

import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http'

import { noop } from '../../../lib/base/async.ts'
import { parsePrincipalMapping } from '../../../lib/base/principal-mapping.ts'
import type { HostMessage, LoginEvent } from '../../http/messages.ts'
import { ClusterConnections } from '../../http/server/cluster-connections.ts'
import { internalErrorMessage } from '../../http/server/run-host.ts'
import { userConnector } from '../../http/server/user-connector.ts'
import { Certificates } from '../../../lib/os/certificates.ts'
import type { Socket } from '../../../lib/os/sockets.ts'
import { systemClock, systemRandom, systemTimers } from '../../../lib/os/system.ts'
import { acceptTls, verifiedName, type TlsAcceptance } from '../../../lib/os/tls-server.ts'
import type { GatewayMessage, RegistrySettings, ServerMessage } from '../messages.ts'
import { Logins } from './logins.ts'
import { RequestHandler, type Client } from './request-handler.ts'

const HTTP_LIMITS = {
  maxHeaderSize: 32 * 1024,
  headersTimeout: 10_000,
  requestTimeout: 30_000,
  connectionsCheckingInterval: 2_000,
  // A load balancer must close an idle connection first, and usually does so after 60 s.
  keepAliveTimeout: 75_000
}
/** A connection with a request in progress is closed after this long without traffic. */
const SILENCE_MS = 30_000
/** Node.js handles all pipelined requests at once. */
const PIPELINED_MAX = 16
/** One shared reason avoids a stack trace for every request. */
const FINISHED = new Error('the request has ended')

type Send = (message: ServerMessage | HostMessage) => void

interface Connection extends Client {
  readonly requests: Set<AbortController>
}

export class RegistryServer {
  readonly #send: Send
  readonly #http: Server
  readonly #logins: Logins
  readonly #handler: RequestHandler
  readonly #accept: (socket: Socket) => void
  readonly #connections = new WeakMap<Socket, Connection>()
  #isDraining = false

  constructor(settings: RegistrySettings, send: Send) {
    const ports = { clock: systemClock(), timers: systemTimers(), random: systemRandom() }
    this.#send = send
    this.#logins = new Logins({ ...ports, send })
    this.#handler = new RequestHandler({
      timers: ports.timers,
      settings,
      logins: this.#logins,
      connections: new ClusterConnections(ports, userConnector(settings, ports)),
      reportInternalError: (error, route) => {
        send(internalErrorMessage(error, route))
      }
    })
    this.#http = createServer(HTTP_LIMITS, (request, response) => {
      this.#serve(request, response)
    })
    this.#http.timeout = SILENCE_MS
    // This server never listens, but Node.js enforces the timeouts only after this event.
    this.#http.emit('listening')
    const tls = tlsAcceptance(settings, send)
    const open = (socket: Socket) => {
      this.#open(socket, verifiedName(socket, tls))
    }
    this.#accept = tls === undefined ? open : acceptTls(tls, open, ['http/1.1'])
    send({ kind: 'ready' })
  }

  receive(message: Exclude<GatewayMessage, { readonly kind: 'start' }> | LoginEvent, socket: Socket | undefined): void {
    switch (message.kind) {
      case 'connection':
        // The socket is missing if this process has run out of file descriptors.
        if (socket === undefined) return this.#send({ kind: 'closed', id: message.id })
        this.#send({ kind: 'accepted', id: message.id })
        socket.on('error', noop).once('close', () => {
          this.#send({ kind: 'closed', id: message.id })
        })
        return this.#accept(socket)
      case 'drain':
        this.#isDraining = true
        return this.#http.closeIdleConnections()
      case 'login result':
        return this.#logins.complete(message.loginId, message.result)
      case 'revoked':
        this.#logins.revoke(message.loginId)
    }
  }

  #open(socket: Socket, certificate: string | undefined): void {
    const requests = new Set<AbortController>()
    this.#connections.set(socket, { peer: socket.remoteAddress ?? '', certificate, requests })
    // A pipelined response that is still waiting for its turn has no 'close' event when the connection is lost.
    socket.once('close', () => {
      for (const finished of requests) finished.abort(FINISHED)
    })
    this.#http.emit('connection', socket)
  }

  #serve(request: IncomingMessage, response: ServerResponse): void {
    const { socket } = request
    const connection = this.#connections.get(socket)!
    if (connection.requests.size >= PIPELINED_MAX) socket.destroy()
    if (socket.destroyed) return
    const finished = new AbortController()
    connection.requests.add(finished)
    response.once('close', () => {
      connection.requests.delete(finished)
      finished.abort(FINISHED)
      if (this.#isDraining && connection.requests.size === 0) socket.destroySoon()
    })
    void this.#handler.serve(request, response, connection, finished.signal)
  }
}

function tlsAcceptance(settings: RegistrySettings, send: Send): TlsAcceptance | undefined {
  const { allowsPlain, principalMappingRules: rules, serverTls } = settings
  if (serverTls === undefined) return undefined
  return {
    certificates: new Certificates(serverTls),
    allowsPlain,
    // A client without a certificate gets a 401 response, which is easier to diagnose than a failed handshake.
    needsCertificate: false,
    principalMapping: rules === '' ? undefined : parsePrincipalMapping(rules),
    onRejected: (peer, reason) => {
      send({ kind: 'rejected', peer, reason })
    }
  }
}
