// The broker's end of one console process. It relays HTTP requests and responses.

import type { ServerResponse } from 'node:http'

import type { Access } from '../../../lib/access/authorizer.ts'
import { ErrorBoundary } from '../../../lib/error-boundary.ts'
import { HostProcess, type HostDependencies } from '../../http/gateway/host-process.ts'
import type { HostMessage } from '../../http/messages.ts'
import type { Timer } from '../../../lib/ports.ts'
import type { ConsoleSettings, GatewayMessage, HttpRequest, ServerMessage } from '../messages.ts'
import { listPermissions } from './permissions.ts'
import { refuse } from './refusal.ts'

/** A process that takes longer than this to end a canceled request is stuck. */
export const CANCEL_MS = 60_000

export interface ConsoleProcessDependencies extends HostDependencies {
  readonly access: Access
  readonly settings: ConsoleSettings
}

type ConsoleMessage = Exclude<ServerMessage, HostMessage>

interface RelayedRequest {
  /** Undefined after the client has disconnected. */
  response: ServerResponse | undefined
  watchdog: Timer | undefined
  readonly onEnd: () => void
}

export class ConsoleProcess {
  readonly #deps: ConsoleProcessDependencies
  readonly #boundary: ErrorBoundary
  readonly #child: HostProcess<GatewayMessage, ConsoleMessage>
  readonly #requests = new Map<number, RelayedRequest>()
  #lastId = 0

  constructor(deps: ConsoleProcessDependencies) {
    this.#deps = deps
    this.#boundary = new ErrorBoundary(deps, { task: 'console' })
    this.#child = new HostProcess(deps, {
      name: 'console',
      program: 'src/web/console/server/main.js',
      receive: (message) => {
        this.#receive(message)
      },
      onLogin: (user, from) => {
        deps.logger.info('console login', { user, from })
      }
    })
    this.#child.send({ kind: 'start', settings: deps.settings })
    deps.logger.info('console process started', { consolePid: this.#child.pid ?? -1 })
  }

  /**
   * Returns a function that cancels the request. `onEnd` is called when the process is done with the request, even if
   * it was canceled earlier, so that requests cannot pile up in front of a process that has stopped reading them.
   */
  relay(request: HttpRequest, response: ServerResponse, onEnd: () => void): () => void {
    const id = ++this.#lastId
    const relayed: RelayedRequest = { response, watchdog: undefined, onEnd }
    this.#requests.set(id, relayed)
    this.#child.send({ kind: 'request', id, request })
    return () => {
      if (!this.#requests.has(id)) return
      relayed.response = undefined
      relayed.watchdog = this.#boundary.after(CANCEL_MS, () => {
        this.#child.fail(`killed after ${CANCEL_MS} ms without a response`)
      })
      this.#child.send({ kind: 'cancel', id })
    }
  }

  /** Kills the process, which ends all sessions and requests. */
  stop(): void {
    this.#child.stop()
    for (const id of this.#requests.keys()) {
      const response = this.#end(id)
      if (response !== undefined) refuse(response, 503, 'CONSOLE_UNAVAILABLE', 'the console process has exited')
    }
  }

  /** Returns the request's response, unless the client has disconnected. */
  #end(id: number): ServerResponse | undefined {
    const relayed = this.#requests.get(id)
    this.#requests.delete(id)
    if (relayed?.watchdog !== undefined) this.#boundary.cancel(relayed.watchdog)
    relayed?.onEnd()
    return relayed?.response
  }

  #receive(message: ConsoleMessage): void {
    const response = this.#requests.get(message.id)?.response
    switch (message.kind) {
      case 'head':
        response?.writeHead(message.status, [...message.headers]).flushHeaders()
        return
      case 'chunk':
        response?.write(message.bytes, () => {
          this.#child.send({ kind: 'written', id: message.id })
        })
        return
      case 'end':
        this.#end(message.id)
        if (message.isComplete) response?.end()
        else response?.destroy()
        return
      case 'list permissions':
        this.#child.send({
          kind: 'permissions',
          id: message.id,
          permissions: listPermissions(this.#deps.access, message.principal, message.name)
        })
    }
  }
}
