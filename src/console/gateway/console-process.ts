// The broker's end of one console process. It relays HTTP requests and responses, and verifies the process's logins.

import type { ServerResponse } from 'node:http'

import type { Authenticator } from '../../authentication/authenticator.ts'
import { fault, WeirError } from '../../base/error-code.ts'
import { ErrorBoundary } from '../../error-boundary.ts'
import { startChildProgram, type ChildProgram } from '../../os/child-program.ts'
import type { Ports } from '../../ports.ts'
import type { ConsoleSettings, GatewayMessage, HttpRequest, LoginResult, ServerMessage } from '../messages.ts'
import { refuse } from './refusal.ts'

const FLAGS = ['--max-old-space-size=512', '--max-semi-space-size=8']
const SECURITY_DISABLED = fault('SECURITY_DISABLED', 'this broker accepts no passwords or tokens')

export interface ConsoleProcessDependencies extends Pick<Ports, 'logger' | 'timers' | 'onInternalError'> {
  readonly authenticator: Authenticator | undefined
  readonly settings: ConsoleSettings
  /** Called when the process has exited without a call to `stop`. */
  onCrash(): void
}

export class ConsoleProcess {
  readonly #deps: ConsoleProcessDependencies
  readonly #boundary: ErrorBoundary
  readonly #child: ChildProgram<GatewayMessage>
  readonly #responses = new Map<number, ServerResponse>()
  /** For each session, the function that stops watching its credentials. */
  readonly #logins = new Map<number, () => void>()
  #lastId = 0
  #isStopped = false

  constructor(deps: ConsoleProcessDependencies) {
    this.#deps = deps
    this.#boundary = new ErrorBoundary(deps, { task: 'console' })
    // The CommonJS copy of `weir/testing` runs the same program as the ES modules.
    const dist = new URL('../../../', import.meta.url).href.replace(/commonjs\/$/, '')
    this.#child = startChildProgram<GatewayMessage, ServerMessage>(new URL('src/console/server/main.js', dist), FLAGS, {
      message: this.#boundary.guard((message) => {
        this.#receive(message)
      }),
      exit: this.#boundary.guard((reason, output) => {
        if (this.#isStopped) return
        deps.logger.warn('console process exited', { reason, output })
        this.stop()
        deps.onCrash()
      })
    })
    this.#child.send({ kind: 'start', settings: deps.settings })
    deps.logger.info('console process started', { consolePid: this.#child.pid ?? -1 })
  }

  relay(request: HttpRequest, response: ServerResponse): void {
    const id = ++this.#lastId
    this.#responses.set(id, response)
    this.#child.send({ kind: 'request', id, request })
  }

  /** Cancels the request of a client that has disconnected. Does nothing if the response is complete. */
  cancel(response: ServerResponse): void {
    for (const [id, pending] of this.#responses) {
      if (pending !== response) continue
      this.#responses.delete(id)
      this.#child.send({ kind: 'cancel', id })
    }
  }

  /** Kills the process, which ends all sessions and requests. */
  stop(): void {
    this.#isStopped = true
    this.#child.kill()
    for (const unwatch of this.#logins.values()) unwatch()
    this.#logins.clear()
    for (const response of this.#responses.values()) {
      refuse(response, 503, 'CONSOLE_UNAVAILABLE', "the console process has exited; the broker's log has the reason")
    }
    this.#responses.clear()
  }

  #receive(message: ServerMessage): void {
    if (this.#isStopped) return
    switch (message.kind) {
      case 'head':
        this.#responses
          .get(message.id)
          ?.writeHead(message.status, [...message.headers])
          .flushHeaders()
        return
      case 'chunk':
        this.#responses.get(message.id)?.write(message.bytes, () => {
          this.#child.send({ kind: 'written', id: message.id })
        })
        return
      case 'end': {
        const response = this.#responses.get(message.id)
        this.#responses.delete(message.id)
        if (message.isComplete) response?.end()
        else response?.destroy()
        return
      }
      case 'login':
        this.#boundary.spawn(this.#logIn(message))
        return
      case 'logout':
        this.#logins.get(message.loginId)?.()
        this.#logins.delete(message.loginId)
        return
      case 'internal error':
        this.#deps.onInternalError(Object.assign(new Error('the console failed'), { stack: message.stack }), {
          task: 'console',
          route: message.route
        })
    }
  }

  async #logIn({ authorization, loginId, peer }: ServerMessage & { readonly kind: 'login' }): Promise<void> {
    const { authenticator, logger } = this.#deps
    const reply = (result: LoginResult) => {
      this.#child.send({ kind: 'login result', loginId, result })
    }
    if (authenticator === undefined) return reply({ fault: SECURITY_DISABLED })
    try {
      const session = await authenticator.authenticateHeader(authorization, peer)
      if (this.#isStopped) return
      if (!authenticator.isValid(session)) {
        return reply({ fault: fault('SASL_AUTHENTICATION_FAILED', 'the credentials expired or were revoked') })
      }
      const revoke = () => {
        this.#child.send({ kind: 'revoked', loginId })
      }
      this.#logins.set(loginId, authenticator.watchSession(session, revoke))
      logger.info('console login', { user: session.user, from: peer })
      reply({ user: session.user, expiresMs: session.expiresMs })
    } catch (error) {
      if (!(error instanceof WeirError)) throw error
      reply({ fault: error.fault() })
    }
  }
}
