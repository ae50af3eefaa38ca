// What the fuzzer needs to know about a protocol: its messages, and how to send them.

import type { KeyObject } from 'node:crypto'
import type { SecureContext } from 'node:tls'

import type { Step } from './step.ts'
import type { Message, Struct } from './message.ts'

/**
 * `open`: a client of a cluster without security. The others are clients of a secure cluster: `anonymous` has not
 * logged in, `user` has a password and some ACLs, `admin` and `node` have certificates.
 */
export type Identity = 'open' | 'anonymous' | 'user' | 'admin' | 'node'

/** One listener of the fuzzer's own cluster, as one client sees it. */
export interface Endpoint {
  /** On 127.0.0.1. */
  readonly port: number
  readonly identity: Identity
  readonly secureContext: SecureContext | undefined
  /** Signs the tokens that the cluster accepts. */
  readonly tokenKey: KeyObject
}

export interface Reply {
  /** `accepted`: the response has no error. `closed`: the node closed the connection or the stream instead. */
  readonly outcome: 'accepted' | 'rejected' | 'closed'
  /** The decoded response, from which later requests take ids and epochs. */
  readonly response?: unknown
}

/** The connections of one conversation. */
export interface Session {
  /** May never resolve: not every request has a response. */
  send(step: Step, request: Struct): Promise<Reply>
  /** Closes all connections. The next `send` opens new ones. */
  disconnect(): void
}

export interface Protocol {
  readonly messages: readonly Message[]
  /** Sequences of valid messages that reach a state which random ones seldom do. */
  readonly openings: readonly (readonly string[])[]
  /** The product's limit of list elements in one request. */
  readonly elementsMax: number
  connect(endpoint: Endpoint): Session
}
