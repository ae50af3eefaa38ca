// Authorizes HTTP requests for /metrics and /status. They require DESCRIBE permission on the cluster, and accept the
// same certificates, passwords and tokens as the other listeners.

import type { Access } from '../access/authorizer.ts'
import { WeirError } from '../base/error-code.ts'
import { userPrincipal } from '../base/principal.ts'
import type { Visitor } from '../ports.ts'
import type { Logins } from './authenticator.ts'

/**
 * Resolves to the reason why the HTTP client is denied, or to undefined if it is authorized. Rejects with a retriable
 * WeirError if the credentials cannot be checked yet.
 */
export type VisitorFault = (visitor: Visitor) => Promise<string | undefined>

export function visitorFault(logins: Logins | undefined, access: Access): VisitorFault {
  return async ({ authorization, certificate, peer }) => {
    try {
      const name = certificate ?? (await logins?.withHeader(authorization ?? '', peer))?.user
      if (name === undefined) return 'a client certificate signed by a trusted CA is required'
      return access.fault(userPrincipal(name, peer), 'describeCluster')?.message
    } catch (error) {
      if (error instanceof WeirError && !error.retriable) return error.message
      throw error
    }
  }
}
