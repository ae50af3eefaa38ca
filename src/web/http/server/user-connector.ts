// Opens SDK connections on behalf of users. This is the only file of a host process that has the broker's certificate.

import { delegatedPath, delegationHeader, type DelegatedUser } from '../../../lib/base/delegation.ts'
import { openConnection } from '../../../client/connection.ts'
import type { Weir } from '../../../client/types.ts'
import { Certificates } from '../../../lib/os/certificates.ts'
import type { Method, Network, Ports } from '../../../lib/ports.ts'
import { grpcNetwork } from '../../../lib/rpc/grpc-network.ts'
import type { HostSettings } from '../messages.ts'

/** The default timeout of the SDK's calls. */
const TIMEOUT_MS = 10_000

/** `user` is undefined for an anonymous client. */
export type UserConnector = (user: DelegatedUser | undefined) => Promise<Weir>

export function userConnector(
  { bootstrap, isSecure, tls }: HostSettings,
  ports: Pick<Ports, 'clock' | 'timers' | 'random'>
): UserConnector {
  let certificates: Certificates | undefined
  return (user) => {
    if (tls !== undefined) certificates ??= new Certificates(tls)
    // Without a user, a delegated call has no valid header, and is rejected.
    const authorization = user === undefined ? undefined : () => delegationHeader(user)
    const network = grpcNetwork({ tls: { dial: certificates, authorization } })
    return openConnection(
      { bootstrap: [bootstrap], timeoutMs: TIMEOUT_MS, lazy: true },
      { ...ports, network: isSecure ? delegating(network) : network }
    )
  }
}

/** Returns a network that makes only delegated calls. */
function delegating(network: Network): Network {
  const delegated = <Req, Res>(method: Method<Req, Res>) => ({ ...method, path: delegatedPath(method.path) })
  return {
    listen: () => Promise.reject(new Error('a delegating network does not listen')),
    dial: (address) => {
      const peer = network.dial(address)
      return {
        address,
        call: (method, request, timeoutMs) => peer.call(delegated(method), request, timeoutMs),
        open: (method) => peer.open(delegated(method)),
        close: () => {
          peer.close()
        }
      }
    }
  }
}
