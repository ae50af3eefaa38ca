// Who may read /metrics and /status: whoever may see the cluster, by the same certificates, passwords and tokens.

import type { Access } from '../access/authorizer.ts'
import { WeirError } from '../base/error-code.ts'
import { userPrincipal } from '../base/principal.ts'
import type { Visitor } from '../ports.ts'
import type { Logins } from './authenticator.ts'

/** Why a visitor is not let in; undefined when it is. Rejects with a retriable WeirError when that is not known yet. */
export type VisitorFault = (visitor: Visitor) => Promise<string | undefined>

export function visitorFault(logins: Logins | undefined, access: Access): VisitorFault {
  return async ({ authorization, certificate, peer }) => {
    try {
      const name = certificate ?? (await logins?.withHeader(authorization ?? '', peer))?.user
      if (name === undefined) return 'a certificate of a trusted authority is needed'
      return access.fault(userPrincipal(name, peer), 'describeCluster')?.message
    } catch (error) {
      if (error instanceof WeirError && !error.retriable) return error.message
      throw error
    }
  }
}
