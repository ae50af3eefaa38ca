// Serves the calls that a broker or its console makes on behalf of users. See src/lib/base/delegation.ts.

import { noop } from '../base/async.ts'
import { delegatedPath, parseDelegationHeader } from '../base/delegation.ts'
import { weirError } from '../base/error-code.ts'
import { ANONYMOUS } from '../base/principal.ts'
import type { BoundaryDependencies } from '../error-boundary.ts'
import type { Caller, Handler, MessageStream } from '../ports.ts'
import type { Authenticator } from './authenticator.ts'
import { requireAuthentication } from './grpc-authentication.ts'

const REFUSAL = 'a delegated call requires the certificate of a broker and the name of a user'

/**
 * Like `requireAuthentication`, but also returns a handler for delegated calls to each method. A node without TLS serves
 * no delegated calls, because they are only made over TLS.
 */
export function authenticateClients(
  deps: BoundaryDependencies,
  authenticator: Authenticator | undefined,
  tlsMode: string,
  handlers: readonly Handler[]
): readonly Handler[] {
  const authenticated = requireAuthentication(deps, authenticator, handlers)
  return tlsMode === 'off' ? authenticated : [...authenticated, ...authenticated.map(delegatedHandler)]
}

function delegatedHandler(handler: Handler): Handler {
  const method = { ...handler.method, path: delegatedPath(handler.method.path) }
  const authenticate = (caller: Caller): Promise<Caller> => {
    const user = userOf(caller)
    return user === undefined
      ? Promise.reject(weirError('CLUSTER_AUTHORIZATION_FAILED', REFUSAL))
      : Promise.resolve(user)
  }
  if (handler.kind === 'unary') {
    return {
      kind: 'unary',
      method,
      authenticate,
      run: async (request: never, caller: Caller) => handler.run(request, await authenticate(caller))
    }
  }
  return {
    kind: 'stream',
    method,
    authenticate,
    run: (stream: MessageStream<never, never>, caller: Caller) => {
      const user = userOf(caller)
      if (user !== undefined) return handler.run(stream, user)
      stream.pause()
      stream.handle({ message: noop, close: noop })
      stream.destroy(REFUSAL)
    }
  }
}

/**
 * Presents the user as a client that has connected from the browser's address with a certificate of its own. Nothing
 * of the broker's identity is kept. Returns undefined if the call must be rejected.
 */
function userOf(caller: Caller): Caller | undefined {
  // On a node that does not require certificates yet, every caller is anonymous.
  if (caller.node === undefined) return caller
  const user = caller.node.startsWith('broker-') ? parseDelegationHeader(caller.authorization) : undefined
  if (user === undefined) return undefined
  return {
    principal: ANONYMOUS,
    node: '',
    certificate: user.name,
    peer: user.host.includes(':') ? `[${user.host}]:0` : `${user.host}:0`,
    dialled: caller.dialled,
    memory: caller.memory,
    timeoutMs: caller.timeoutMs,
    get signal() {
      return caller.signal
    }
  }
}
