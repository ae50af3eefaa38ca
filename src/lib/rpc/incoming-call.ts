// Implements `Caller`, which gives a handler the caller's identity, address, deadline and cancellation signal.

import type { Metadata, ServerInterceptingCallInterface } from '@grpc/grpc-js'

import { ANONYMOUS } from '../base/principal.ts'
import type { Caller, ForwardedCaller } from '../ports.ts'
import { readForwardedCaller } from './forwarded-caller.ts'
import { timeLeft } from './time.ts'

/** The deadline of a unary call whose client did not set one. It is documented in the `.proto` files. */
const DEFAULT_DEADLINE_MS = 30_000
/**
 * The default deadline of Produce and Fetch calls, whose requests specify a wait time. The deadline exceeds the longest
 * wait time that can be configured.
 */
const LONG_POLL_DEADLINE_MS = 660_000
const LONG_POLLS: ReadonlySet<string> = new Set(['/weir.v1.Data/Produce', '/weir.v1.Data/Fetch'])

/** Returns the deadline of a unary call to `path` whose client did not set one. Most clients set none by default. */
export function defaultDeadlineMs(path: string): number {
  return LONG_POLLS.has(path) ? LONG_POLL_DEADLINE_MS : DEFAULT_DEADLINE_MS
}

/** The identity in the caller's TLS certificate. */
export interface CertificateIdentity {
  /** See `Caller.node`. */
  node(): string | undefined
  /** See `Caller.certificate`. */
  certificate(): string | undefined
}

export class IncomingCall implements Caller {
  readonly principal = ANONYMOUS
  readonly peer: string
  readonly dialled: string
  readonly timeoutMs: number
  readonly #metadata: Metadata | undefined
  #controller: AbortController | undefined
  #state: 'running' | 'aborted' | 'completed' = 'running'

  authorization: string | undefined
  memory: Caller['memory']
  readonly #identity: CertificateIdentity
  #node: string | undefined

  /** `defaultMs` is the timeout to use if the client did not set a deadline. */
  constructor(
    call: Pick<ServerInterceptingCallInterface, 'getPeer' | 'getHost' | 'getDeadline'>,
    identity: CertificateIdentity,
    defaultMs = Infinity,
    metadata?: Metadata
  ) {
    this.#identity = identity
    if (metadata !== undefined) this.readAuthorization(metadata)
    this.#metadata = metadata
    // grpc-js appends the port to an IPv6 address without adding brackets, so it is unclear where the address ends. Add
    // the brackets.
    this.peer = call.getPeer().replace(/^([^[]*:.*):(\d+)$/, '[$1]:$2')
    this.dialled = call.getHost()
    const leftMs = timeLeft(call.getDeadline())
    // A handler may pass this on to another call, whose timeout must be positive.
    this.timeoutMs = leftMs === Infinity ? defaultMs : Math.max(leftMs, 1)
  }

  get node(): string | undefined {
    return (this.#node ??= this.#identity.node())
  }
  get certificate(): string | undefined {
    return this.#identity.certificate()
  }

  readAuthorization(metadata: Metadata): void {
    this.authorization = metadata.get('authorization')[0]?.toString()
  }

  get forwarded(): ForwardedCaller | undefined {
    return this.#metadata === undefined ? undefined : readForwardedCaller(this.#metadata)
  }

  /** The signal is created lazily, because few handlers use it. */
  get signal(): AbortSignal {
    this.#controller ??= new AbortController()
    if (this.#state === 'aborted') this.#controller.abort()
    return this.#controller.signal
  }

  /**
   * Aborts the signal because the caller disconnected or its deadline passed. Does nothing if the call has completed,
   * because grpc-js also reports a cancellation after every completed call.
   */
  abort(): void {
    if (this.#state !== 'running') return
    this.#state = 'aborted'
    this.#controller?.abort()
  }

  complete(): void {
    if (this.#state === 'running') this.#state = 'completed'
  }
}
