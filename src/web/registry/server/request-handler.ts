// Takes a request through its checks, runs its route as the authenticated user, and converts errors into responses.

import type { IncomingMessage, ServerResponse } from 'node:http'

import { canonicalHost } from '../../../lib/base/principal.ts'
import { registryError, SchemaRegistryError } from '../../../client/schema/registry-error.ts'
import { asApiError } from '../../http/server/api-error.ts'
import type { ClusterConnections } from '../../http/server/cluster-connections.ts'
import type { Timers } from '../../../lib/ports.ts'
import type { RegistrySettings } from '../messages.ts'
import { rejectWebPages } from './browser-guard.ts'
import { Exchange } from './exchange.ts'
import type { Logins } from './logins.ts'
import { RequestSlots } from './request-slots.ts'
import { findRoute } from './router.ts'

const REQUESTS_MAX = 4_096
/** The time for a whole request, including the download of a listing. */
const REQUEST_MS = 120_000

export interface Client {
  /** The client's IP address. */
  readonly peer: string
  /** The user name in the client's verified certificate. */
  readonly certificate: string | undefined
}

interface HandlerDependencies {
  readonly timers: Timers
  readonly settings: RegistrySettings
  readonly logins: Logins
  readonly connections: ClusterConnections
  reportInternalError(error: unknown, route: string): void
}

export class RequestHandler {
  readonly #deps: HandlerDependencies
  /** Separate limits keep listings and slow registrations from delaying the lookups of consumers. */
  readonly #slots = { read: new RequestSlots(96, 48), write: new RequestSlots(96, 24), listing: new RequestSlots(8, 4) }
  readonly #budget = { bytes: 0 }
  #requestCount = 0

  constructor(deps: HandlerDependencies) {
    this.#deps = deps
  }

  /** A canceled request counts toward the limits until its call to the cluster has ended. */
  async serve(
    request: IncomingMessage,
    response: ServerResponse,
    client: Client,
    finished: AbortSignal
  ): Promise<void> {
    const { timers } = this.#deps
    const { socket } = request
    const exchange = new Exchange(request, response, finished, this.#budget)
    const deadline = timers.after(REQUEST_MS, () => {
      socket.destroy()
    })
    try {
      if (++this.#requestCount > REQUESTS_MAX) {
        throw registryError(503, `too many concurrent requests (limit ${REQUESTS_MAX})`, 'retry')
      }
      await this.#run(request, exchange, client, finished)
    } catch (error) {
      if (!socket.destroyed && !finished.aborted) this.#fail(request, exchange, error)
    } finally {
      await exchange.release()
      timers.cancel(deadline)
      this.#requestCount--
    }
  }

  async #run(request: IncomingMessage, exchange: Exchange, client: Client, finished: AbortSignal): Promise<void> {
    const { connections, settings } = this.#deps
    const { headers, method = '', url = '' } = request
    rejectWebPages(headers, settings)
    const name = await this.#authenticate(client, headers.authorization)
    const { route, path, query } = findRoute(method, url)
    const body = method === 'POST' || method === 'PUT' ? await exchange.readBody() : () => ({})
    const user = settings.isSecure ? { name, host: canonicalHost(client.peer) } : undefined
    const kind = route.isListing === true ? 'listing' : route.method === 'GET' ? 'read' : 'write'
    await this.#slots[kind].run(name || client.peer, async () => {
      const { schemas: registry } = await connections.use(user, finished)
      await exchange.send(await route.handle({ registry, clusterId: settings.clusterId, path, query, body }))
    })
  }

  /** Resolves with the user's name, which is empty without authentication. A client certificate takes precedence. */
  async #authenticate({ certificate, peer }: Client, authorization = ''): Promise<string> {
    const { logins, settings } = this.#deps
    if (settings.authentication === 'none') return ''
    if (certificate !== undefined) return certificate
    if (settings.authentication === 'certificate') {
      throw registryError(40101, 'authentication required: this broker accepts only client certificates')
    }
    if (authorization !== '') return await logins.authenticate(authorization, peer)
    throw registryError(
      40101,
      'authentication required: send Basic credentials, a Bearer token or a client certificate'
    )
  }

  #fail({ method, url }: IncomingMessage, exchange: Exchange, thrown: unknown): void {
    const report = () => {
      this.#deps.reportInternalError(thrown, `${method} ${url}`)
    }
    const error = thrown instanceof SchemaRegistryError ? thrown : asApiError(thrown, report)
    const { hint, message, status } = error
    exchange.sendError(status, 'errorCode' in error ? error.errorCode : status, hint ? `${message}; ${hint}` : message)
  }
}
