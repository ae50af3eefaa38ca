// The types through which a route's handler gets its dependencies. An area's routes are a `new Hono<ConsoleEnv>()`.

import type { Principal } from '../../../lib/base/principal.ts'
import type { Weir } from '../../../client/types.ts'
import type { ClusterConnections } from '../../http/server/cluster-connections.ts'
import type { Clock, Timers } from '../../../lib/ports.ts'
import type { Context } from '../../http/server/hono-package.ts'
import type { Permissions } from '../api/permissions.ts'
import type { ConsoleSettings } from '../messages.ts'
import type { Decoders } from './records/decoders.ts'
import type { Sessions } from './sessions.ts'

export interface ConsoleServices {
  readonly clock: Clock
  readonly timers: Timers
  readonly settings: ConsoleSettings
  readonly sessions: Sessions
  readonly connections: ClusterConnections
  readonly decoders: Decoders
  reportInternalError(error: unknown, route: string): void
}

export interface ConsoleEnv {
  /** Available as `c.env`. Handlers need only `clock` and `timers`. */
  Bindings: ConsoleServices & {
    /** The client's IP address. */
    readonly peer: string
    /** The user name in the client's verified certificate. */
    readonly certificate: string | undefined
    /** Aborted when the response is complete or the client has disconnected. */
    readonly finished: AbortSignal
    /** Asks the broker what `principal` may do with a resource called `name`. Call it at most once per request. */
    listPermissions(principal: Principal, name: string): Promise<Permissions>
    /** Called before a handler's input is validated. The fuzzer uses it to discover the fields of a route. */
    readonly onInput?: (where: 'query' | 'body', fields: Readonly<Record<string, unknown>>) => void
  }
  /** Available as `c.var`. */
  Variables: {
    /**
     * A connection on which every call is authorized and audited as the logged-in user. It is shared by requests with
     * the same permissions and replaced every few minutes, so it can be the key of a `WeakMap` that caches results. A
     * handler must not close it, but must close the producers and consumers that it creates.
     */
    weir: Weir
    /** The name of the logged-in user, or null if the cluster does not authenticate clients. */
    user: string | null
    /** Aborted when the response is complete, the client disconnects, the session ends or the request times out. */
    signal: AbortSignal
    /** Aborts `signal`. */
    abort: (reason: Error) => void
  }
}

export type ConsoleContext = Context<ConsoleEnv>
