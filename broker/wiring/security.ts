// Creates a broker's authentication, authorization and quota components.

import { createAuthorizer, createOpenAccess } from '../../src/lib/access/access.ts'
import { AuditLog } from '../../src/lib/access/audit.ts'
import type { Access } from '../../src/lib/access/authorizer.ts'
import { Quotas } from '../../src/lib/access/quotas.ts'
import type { BrokerConfig } from '../../src/lib/config/keys.ts'
import { ErrorBoundary } from '../../src/lib/error-boundary.ts'
import { createAuthenticator } from '../../src/lib/authentication/authentication-settings.ts'
import type { Authenticator } from '../../src/lib/authentication/authenticator.ts'
import { createHttpAuthorizer, type HttpAuthorizer } from '../../src/lib/authentication/http-authorization.ts'
import type { Ports } from '../../src/lib/ports.ts'
import type { MetadataLoader } from '../cluster/metadata-loader.ts'

export interface Security {
  readonly access: Access
  readonly quotas: Quotas
  /** Undefined if authentication is disabled. */
  readonly authenticator: Authenticator | undefined
  readonly authorizeHttpRequest: HttpAuthorizer
}

/** Credentials, ACLs and quotas come from the cluster metadata, and changes to them take effect immediately. */
export function createSecurity(config: BrokerConfig, ports: Ports, metadata: MetadataLoader): Security {
  const image = () => metadata.image
  const audit = new AuditLog(ports)
  const authorizer = createAuthorizer(config, image, audit)
  const access = authorizer ?? createOpenAccess(audit)
  const boundary = new ErrorBoundary(ports, { task: 'authentication' })
  const authenticator = createAuthenticator(config, { ...ports, timers: boundary }, image, audit)
  metadata.subscribe(() => {
    boundary.run(() => {
      authenticator?.closeInvalidSessions()
    })
    authorizer?.refresh()
    return Promise.resolve()
  })
  return {
    access,
    authenticator,
    quotas: new Quotas(ports.clock, () => image().quotas),
    authorizeHttpRequest: createHttpAuthorizer(authenticator, access)
  }
}
