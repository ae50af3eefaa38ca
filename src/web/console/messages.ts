// The messages between a broker (src/web/console/gateway) and its console process (src/web/console/server).

import type { Principal } from '../../lib/base/principal.ts'
import type { HostMessage, HostSettings, LoginEvent } from '../http/messages.ts'
import type { Permissions } from './api/permissions.ts'
import type { LoginMethod } from './api/session.ts'

export interface ConsoleSettings extends HostSettings {
  readonly clusterId: string
  readonly brokerId: number
  readonly loginMethods: readonly LoginMethod[]
  /** Undefined if changes are allowed. */
  readonly readOnlyReason: string | undefined
  readonly sessionIdleMs: number
  readonly schemaRegistry: RegistrySettings
}

export interface RegistrySettings {
  /** True if this broker serves the built-in registry's REST API. */
  readonly isEnabled: boolean
  /** The external registry that decodes records, and its files. Each is empty if it is not set. */
  readonly url: string
  readonly credentialsFile: string
  readonly caFile: string
}

export interface HttpRequest {
  readonly method: string
  /** The path and the query. */
  readonly target: string
  readonly headers: readonly (readonly [string, string])[]
  readonly body: Uint8Array
  /** The client's IP address. */
  readonly peer: string
  /** The user name in the client's verified certificate. */
  readonly certificate: string | undefined
}

/** An `id` identifies an HTTP request. */
export type GatewayMessage =
  | { readonly kind: 'start'; readonly settings: ConsoleSettings }
  | { readonly kind: 'request'; readonly id: number; readonly request: HttpRequest }
  /** The previous chunk has been written to the socket, so the next one may be sent. */
  | { readonly kind: 'written'; readonly id: number }
  | { readonly kind: 'cancel'; readonly id: number }
  | { readonly kind: 'permissions'; readonly id: number; readonly permissions: Permissions }
  | LoginEvent

export type ServerMessage =
  | { readonly kind: 'head'; readonly id: number; readonly status: number; readonly headers: readonly string[] }
  | { readonly kind: 'chunk'; readonly id: number; readonly bytes: Uint8Array }
  | { readonly kind: 'end'; readonly id: number; readonly isComplete: boolean }
  | { readonly kind: 'list permissions'; readonly id: number; readonly principal: Principal; readonly name: string }
  | HostMessage
