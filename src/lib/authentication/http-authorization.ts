// Authorizes HTTP requests for /metrics and /status. They require DESCRIBE permission on the cluster, and accept the
// same certificates, passwords and tokens as the other listeners.

import type { Access } from '../access/authorizer.ts'
import { WeirError } from '../base/error-code.ts'
import { userPrincipal } from '../base/principal.ts'
import type { HttpClient } from '../ports.ts'
import type { Authenticator } from './authenticator.ts'

/**
 * Resolves to the reason why the HTTP client is denied, or to undefined if it is authorized. Rejects with a retriable
 * WeirError if the credentials cannot be checked yet.
 */
export type HttpAuthorizer = (client: HttpClient) => Promise<string | undefined>

export function createHttpAuthorizer(authenticator: Authenticator | undefined, access: Access): HttpAuthorizer {
  return async ({ authorization, certificate, peer }) => {
    try {
      const name = certificate ?? (await authenticator?.authenticateHeader(authorization ?? '', peer))?.user
      if (name === undefined) return 'a client certificate signed by a trusted CA is required'
      return access.authorize(userPrincipal(name, peer), 'describeCluster')?.message
    } catch (error) {
      if (error instanceof WeirError && !error.retriable) return error.message
      throw error
    }
  }
}
