// What protects a broker: who may log in, what users may do, and how much they may use.

import { authorizerBy, openAccess } from '../../src/access/access.ts'
import { Audit } from '../../src/access/audit.ts'
import type { Access } from '../../src/access/authorizer.ts'
import { Quotas } from '../../src/access/quotas.ts'
import type { BrokerConfig } from '../../src/config/keys.ts'
import { ErrorBoundary } from '../../src/error-boundary.ts'
import { loginsBy } from '../../src/authentication/authentication-settings.ts'
import type { Logins } from '../../src/authentication/authenticator.ts'
import { visitorFault, type VisitorFault } from '../../src/authentication/http-authorization.ts'
import type { Ports } from '../../src/ports.ts'
import type { MetadataLoader } from '../cluster/metadata-loader.ts'

export interface Security {
  readonly access: Access
  readonly quotas: Quotas
  /** Undefined when nobody needs to log in. */
  readonly logins: Logins | undefined
  readonly visitorFault: VisitorFault
}

/** Its rules are those in the metadata, and change with them. */
export function securityOf(config: BrokerConfig, ports: Ports, metadata: MetadataLoader): Security {
  const image = () => metadata.image
  const audit = new Audit(ports)
  const authorizer = authorizerBy(config, image, audit)
  const access = authorizer ?? openAccess(audit)
  const boundary = new ErrorBoundary(ports, { task: 'authentication' })
  const logins = loginsBy(config, { ...ports, timers: boundary }, image, audit)
  metadata.subscribe(() => {
    boundary.run(() => {
      logins?.endInvalid()
    })
    authorizer?.refresh()
    return Promise.resolve()
  })
  return {
    access,
    logins,
    quotas: new Quotas(ports.clock, () => image().quotas),
    visitorFault: visitorFault(logins, access)
  }
}
