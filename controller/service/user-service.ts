// The Admin RPCs that manage users and their SCRAM credentials.

import { weirError } from '../../src/lib/base/error-code.ts'
import type { Handler } from '../../src/lib/ports.ts'
import { methods } from '../../src/lib/rpc/protos.ts'
import { statusOf } from '../../src/lib/rpc/status-codec.ts'
import type { ActiveController } from '../active-controller.ts'
import { withAudit } from './admin-audit.ts'
import type { Forwarder } from './forwarder.ts'

/** The maximum number of users in one request. */
const USERS_MAX = 1_000
/**
 * The maximum number of new credentials per user that are read from a request. There are only two SCRAM mechanisms, so
 * a longer list is invalid, and its first three items are enough to detect that.
 */
const CREDENTIALS_READ = 3

const base64 = (bytes: Uint8Array): string => Buffer.from(bytes).toString('base64')

export const ALTER_USERS = withAudit(methods.admin.alterUsers, ({ users }, response) =>
  users.map(({ user, ...request }, index) => ({
    original: { users: [users[index]] },
    resource: `USER:${user}`,
    request,
    status: response?.users[index]?.status
  }))
)

export function userService({
  controller,
  forwarder
}: {
  readonly controller: ActiveController
  readonly forwarder: Forwarder
}): readonly Handler[] {
  return [
    forwarder.idempotent(ALTER_USERS, async ({ requestId, users }, _caller, origin) => {
      if (users.length > USERS_MAX) {
        throw weirError(
          'INVALID_REQUEST',
          `the request has ${users.length} users, the limit is ${USERS_MAX}`,
          'split it into smaller requests'
        )
      }
      const results = await controller.submit(
        {
          kind: 'alterUsers',
          users: users.map(({ remove, set, user }) => ({
            user,
            remove,
            set: set.slice(0, CREDENTIALS_READ).map(({ iterations, mechanism, salt, serverKey, storedKey }) => ({
              mechanism,
              iterations,
              salt: base64(salt),
              serverKey: base64(serverKey),
              storedKey: base64(storedKey)
            }))
          }))
        },
        requestId,
        origin
      )
      return { users: results.map(({ fault, user }) => ({ user, status: statusOf(fault) })) }
    }),
    forwarder.active(methods.admin.listUsers, async ({ user }) => {
      const { users } = await controller.read()
      return {
        users: [...users]
          .filter(([name]) => user === undefined || name === user)
          .sort(([a], [b]) => (a < b ? -1 : 1))
          .map(([name, credentials]) => ({
            name,
            mechanisms: [...credentials].map(([mechanism, { iterations, salt }]) => ({
              mechanism,
              iterations,
              ...(name === user && { salt: Buffer.from(salt, 'base64') })
            }))
          }))
      }
    })
  ]
}
