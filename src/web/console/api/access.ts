// The JSON types of the routes for users, ACLs and quotas. Their lists contain the SDK's `User`, `Acl` and `Quota`.

import type { Acl, QuotaEntity } from '../../../client/types.ts'

export type { AccessAnswer, Acl, Quota, QuotaEntity, User } from '../../../client/types.ts'

/** The body of `POST /users`, which creates a user, and of `PUT /users`, which changes a password. */
export interface UserRequest {
  readonly name: string
  readonly password: string
}

/** The body of `POST /acls`. `DELETE /acls` takes a single `Acl`. */
export interface AclRequest extends Omit<Acl, 'operation'> {
  readonly operations: readonly string[]
}

/** The body of `PUT /quotas`. A null value removes the limit. */
export interface QuotaRequest {
  readonly entity: QuotaEntity
  readonly limits: Readonly<Record<string, number | null>>
}
