// What a handler can learn about its caller: addresses, time left, and whether the caller still waits.

import type { Metadata, ServerInterceptingCallInterface } from '@grpc/grpc-js'

import { ANONYMOUS } from '../base/principal.ts'
import type { Caller, ForwardedCaller } from '../ports.ts'
import { readForwardedCaller } from './forwarded-caller.ts'
import { timeLeft } from './time.ts'

/** Deadline of a unary call whose client set none, ms. The `.proto` files document it. */
const DEFAULT_DEADLINE_MS = 30_000
/** The same for calls that wait as long as their request asks for. It exceeds the longest wait that settings allow. */
const LONG_POLL_DEADLINE_MS = 660_000
const LONG_POLLS: ReadonlySet<string> = new Set(['/weir.v1.Data/Produce', '/weir.v1.Data/Fetch'])

/** How long a unary call to `path` may take when its client set no deadline, as most clients do by default. */
export function defaultDeadlineMs(path: string): number {
  return LONG_POLLS.has(path) ? LONG_POLL_DEADLINE_MS : DEFAULT_DEADLINE_MS
}

/** What the connection of a call says about its caller; read when somebody asks, since few do. */
export interface Identity {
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
  #state: 'running' | 'gone' | 'answered' = 'running'

  authorization: string | undefined
  readonly #identity: Identity
  #node: string | undefined

  /** `defaultMs`: the time left for a call whose client set no deadline. */
  constructor(
    call: Pick<ServerInterceptingCallInterface, 'getPeer' | 'getHost' | 'getDeadline'>,
    identity: Identity,
    defaultMs = Infinity,
    metadata?: Metadata
  ) {
    this.#identity = identity
    if (metadata !== undefined) this.takeAuthorization(metadata)
    this.#metadata = metadata
    // grpc-js appends the port to an IPv6 address without brackets, where it looks like a part of the address.
    this.peer = call.getPeer().replace(/^([^[]*:.*):(\d+)$/, '[$1]:$2')
    this.dialled = call.getHost()
    const leftMs = timeLeft(call.getDeadline())
    this.timeoutMs = leftMs === Infinity ? defaultMs : leftMs
  }

  get node(): string | undefined {
    return (this.#node ??= this.#identity.node())
  }
  get certificate(): string | undefined {
    return this.#identity.certificate()
  }

  takeAuthorization(metadata: Metadata): void {
    this.authorization = metadata.get('authorization')[0]?.toString()
  }

  get forwarded(): ForwardedCaller | undefined {
    return this.#metadata === undefined ? undefined : readForwardedCaller(this.#metadata)
  }

  /** Created on demand, since few handlers use it. */
  get signal(): AbortSignal {
    this.#controller ??= new AbortController()
    if (this.#state === 'gone') this.#controller.abort()
    return this.#controller.signal
  }

  /**
   * The caller went away, or its deadline passed. gRPC also reports this after every answered call; that is ignored.
   */
  gone(): void {
    if (this.#state !== 'running') return
    this.#state = 'gone'
    this.#controller?.abort()
  }

  answered(): void {
    if (this.#state === 'running') this.#state = 'answered'
  }
}
