// The composition root of the console process. It turns the broker's messages into calls of the Hono app, and sends the
// responses back one chunk at a time, so that a slow browser slows the handler instead of filling the broker's memory.

import { deferred, noop, type Deferred } from '../../../lib/base/async.ts'
import type { Principal } from '../../../lib/base/principal.ts'
import { ClusterConnections } from '../../http/server/cluster-connections.ts'
import type { Hono } from '../../http/server/hono-package.ts'
import { internalErrorMessage } from '../../http/server/run-host.ts'
import { userConnector } from '../../http/server/user-connector.ts'
import { systemClock, systemRandom, systemTimers } from '../../../lib/os/system.ts'
import type { Permissions } from '../api/permissions.ts'
import type { ConsoleSettings, GatewayMessage, HttpRequest, ServerMessage } from '../messages.ts'
import type { ConsoleEnv, ConsoleServices } from './context.ts'
import { Decoders } from './records/decoders.ts'
import { Sessions } from './sessions.ts'

const CHUNK_BYTES_MAX = 128 * 1024

interface Exchange {
  readonly finished: AbortController
  /** Resolves when the broker has written the latest chunk, or when the request is canceled. */
  written: Deferred<void>
  readonly permissions: Deferred<Permissions>
}

export class ConsoleServer {
  readonly #send: (message: ServerMessage) => void
  readonly #services: ConsoleServices
  readonly #app: Hono<ConsoleEnv>
  readonly #exchanges = new Map<number, Exchange>()

  constructor(app: Hono<ConsoleEnv>, settings: ConsoleSettings, send: (message: ServerMessage) => void) {
    this.#app = app
    this.#send = send
    const ports = { clock: systemClock(), timers: systemTimers(), random: systemRandom() }
    this.#services = {
      ...ports,
      settings,
      sessions: new Sessions({ ...ports, idleMs: settings.sessionIdleMs, send }),
      connections: new ClusterConnections(ports, userConnector(settings, ports)),
      decoders: new Decoders(ports, settings.schemaRegistry),
      reportInternalError: (error, route) => {
        this.reportInternalError(error, route)
      }
    }
  }

  receive(message: Exclude<GatewayMessage, { readonly kind: 'start' }>): void {
    switch (message.kind) {
      case 'request':
        void this.#serve(message.id, message.request)
        return
      case 'written':
        this.#exchanges.get(message.id)?.written.resolve()
        return
      case 'cancel':
        this.#exchanges.get(message.id)?.finished.abort()
        this.#exchanges.get(message.id)?.written.resolve()
        return
      case 'permissions':
        this.#exchanges.get(message.id)?.permissions.resolve(message.permissions)
        return
      case 'login result':
        this.#services.sessions.completeLogin(message.loginId, message.result)
        return
      case 'revoked':
        this.#services.sessions.revoke(message.loginId)
    }
  }

  reportInternalError(error: unknown, route: string): void {
    this.#send(internalErrorMessage(error, route))
  }

  async #serve(id: number, { body, certificate, headers, method, peer, target }: HttpRequest): Promise<void> {
    const exchange: Exchange = { finished: new AbortController(), written: deferred(), permissions: deferred() }
    const { signal } = exchange.finished
    this.#exchanges.set(id, exchange)
    const listPermissions = (principal: Principal, name: string) => {
      this.#send({ kind: 'list permissions', id, principal, name })
      return exchange.permissions.promise
    }
    let isComplete = false
    try {
      // The Host header is not part of the URL, because it has not been validated yet.
      const request = new Request(`http://console.invalid${target}`, {
        method,
        headers: headers.map(([name, value]) => [name, value]),
        signal,
        ...(method === 'GET' || method === 'HEAD' ? {} : { body: new Uint8Array(body) })
      })
      const response = await this.#app.fetch(request, {
        ...this.#services,
        peer,
        certificate,
        finished: signal,
        listPermissions
      })
      this.#send({ kind: 'head', id, status: response.status, headers: [...response.headers].flat() })
      isComplete = response.body === null || (await this.#sendBody(id, exchange, response.body.getReader()))
    } catch (error) {
      this.reportInternalError(error, '')
    } finally {
      this.#exchanges.delete(id)
      exchange.finished.abort()
      this.#send({ kind: 'end', id, isComplete })
    }
  }

  /** Resolves with false if the request was canceled or the body failed. */
  async #sendBody(id: number, exchange: Exchange, reader: ReadableStreamDefaultReader<Uint8Array>): Promise<boolean> {
    const { signal } = exchange.finished
    const cancel = () => {
      reader.cancel().catch(noop)
    }
    signal.addEventListener('abort', cancel, { once: true })
    while (!signal.aborted) {
      const next = await reader.read().catch(noop)
      if (next === undefined || next.done) return next !== undefined
      for (let at = 0; at < next.value.length && !signal.aborted; at += CHUNK_BYTES_MAX) {
        exchange.written = deferred()
        this.#send({ kind: 'chunk', id, bytes: next.value.subarray(at, at + CHUNK_BYTES_MAX) })
        await exchange.written.promise
      }
    }
    cancel()
    return false
  }
}
