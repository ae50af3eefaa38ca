// The broker's end of one host process. It verifies the process's logins, and reports when they are revoked.
//
// An application has its own process because a worker thread would share the broker's thread pool, on which fsync runs,
// as well as its file descriptors and its fate when native code crashes or memory runs out.

import type { Authenticator } from '../../../lib/authentication/authenticator.ts'
import { fault, WeirError } from '../../../lib/base/error-code.ts'
import { ErrorBoundary, INTERNAL_ERROR } from '../../../lib/error-boundary.ts'
import { startChildProgram, type ChildProgram } from '../../../lib/os/child-program.ts'
import type { Socket } from '../../../lib/os/sockets.ts'
import type { Ports } from '../../../lib/ports.ts'
import type { HostMessage, LoginEvent, LoginResult } from '../messages.ts'

/** With a smaller initial old space, the buffers of a search would cause several full garbage collections per second. */
const FLAGS = ['--initial-old-space-size=48', '--max-old-space-size=512', '--max-semi-space-size=8']
const SECURITY_DISABLED = fault('SECURITY_DISABLED', 'this broker accepts no passwords or tokens')

export interface HostDependencies extends Pick<Ports, 'logger' | 'timers' | 'onInternalError'> {
  readonly authenticator: Authenticator | undefined
  /** Called when the process has exited or is stuck. It must lead to a call of `stop`. */
  onCrash(): void
}

interface Application<In> {
  readonly name: string
  /** The entry point, relative to `dist`. */
  readonly program: string
  receive(message: In): void
  onLogin?(user: string, peer: string): void
}

/** `Out` and `In` are the application's own messages. */
export class HostProcess<Out extends object, In> {
  readonly #deps: HostDependencies
  readonly #application: Application<In>
  readonly #boundary: ErrorBoundary
  readonly #child: ChildProgram<Out | LoginEvent>
  /** For each session, the function that stops watching its credentials. */
  readonly #logins = new Map<number, () => void>()
  #isStopped = false

  constructor(deps: HostDependencies, application: Application<In>) {
    this.#deps = deps
    this.#application = application
    this.#boundary = new ErrorBoundary(deps, { task: application.name })
    const dist = new URL('../../../../', import.meta.url)
    this.#child = startChildProgram<Out | LoginEvent, HostMessage>(new URL(application.program, dist), FLAGS, {
      message: this.#boundary.guard((message) => {
        if (!this.#isStopped) this.#receive(message)
      }),
      exit: this.#boundary.guard((reason, output) => {
        this.fail(reason, output)
      })
    })
  }

  get pid(): number | undefined {
    return this.#child.pid
  }

  send(message: Out, socket?: Socket): void {
    this.#child.send(message, socket)
  }

  /** Kills the process, which ends all sessions. */
  stop(): void {
    this.#isStopped = true
    this.#child.kill()
    for (const unwatch of this.#logins.values()) unwatch()
    this.#logins.clear()
  }

  fail(reason: string, output = ''): void {
    if (this.#isStopped) return
    this.#deps.logger.warn(`${this.#application.name} process exited`, { reason, output })
    this.#deps.onCrash()
  }

  #receive(message: HostMessage): void {
    const { name } = this.#application
    switch (message.kind) {
      case 'login':
        this.#boundary.spawn(this.#logIn(message))
        return
      case 'logout':
        this.#logins.get(message.loginId)?.()
        this.#logins.delete(message.loginId)
        return
      case 'internal error':
        this.#deps.onInternalError(Object.assign(new Error(`the ${name} failed`), { stack: message.stack }), {
          task: name,
          route: message.route
        })
        return
      default:
        this.#application.receive(message)
    }
  }

  async #logIn({ credentials, loginId, peer }: HostMessage & { readonly kind: 'login' }): Promise<void> {
    const { authenticator } = this.#deps
    const reply = (result: LoginResult) => {
      this.#child.send({ kind: 'login result', loginId, result })
    }
    if (authenticator === undefined) return reply({ fault: SECURITY_DISABLED })
    try {
      const session = await ('authorization' in credentials
        ? authenticator.authenticateHeader(credentials.authorization, peer)
        : authenticator.authenticateCredentials(credentials, peer))
      if (this.#isStopped) return
      if (!authenticator.isValid(session)) {
        return reply({ fault: fault('SASL_AUTHENTICATION_FAILED', 'the credentials expired or were revoked') })
      }
      const revoke = () => {
        this.#child.send({ kind: 'revoked', loginId })
      }
      this.#logins.set(loginId, authenticator.watchSession(session, revoke))
      this.#application.onLogin?.(session.user, peer)
      reply({ user: session.user, expiresMs: session.expiresMs })
    } catch (error) {
      reply({ fault: error instanceof WeirError ? error.fault() : INTERNAL_ERROR })
      if (!(error instanceof WeirError)) throw error
    }
  }
}
