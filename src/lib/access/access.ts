// Creates a node's authorizer from its configuration.

import { isUserTopic } from '../metadata/coordinator-topic.ts'
import type { MetadataImage } from '../metadata/image.ts'
import { DEAD_JOBS_TOPIC } from '../metadata/topic-name.ts'
import { Authorizer, OPEN_ACCESS, type Access } from './authorizer.ts'
import type { AuditLog } from './audit.ts'

export interface AccessConfig {
  readonly 'super.users': string
  readonly 'allow.everyone.if.no.acl.found': boolean
}

export function parseSuperUsers(setting: string): ReadonlySet<string> {
  return new Set(
    setting
      .split(';')
      .map((name) => name.trim())
      .filter((name) => name !== '')
  )
}

/** Returns undefined if `super.users` is empty, which disables authorization. */
export function createAuthorizer(
  config: AccessConfig,
  image: () => MetadataImage,
  audit: AuditLog
): Authorizer | undefined {
  const superUsers = parseSuperUsers(config['super.users'])
  return superUsers.size === 0
    ? undefined
    : new Authorizer({
        superUsers,
        acls: () => image().acls,
        isDeadJobsNameTaken: () => isUserTopic(image(), DEAD_JOBS_TOPIC),
        hasMetadata: () => image().offset >= 0,
        allowsIfNoAclFound: config['allow.everyone.if.no.acl.found'],
        onChange: (principal, change) => {
          audit.record(principal, change)
        },
        onDenied: (principal, operation, resource) => {
          audit.recordDenial(principal, operation, resource)
        }
      })
}

/** Access control for a node with authorization disabled. Every request is allowed, but changes are still audited. */
export function createOpenAccess(audit: AuditLog): Access {
  return {
    ...OPEN_ACCESS,
    audit: (principal, change) => {
      audit.record(principal, change)
    }
  }
}
