// Handlers for DescribeUserScramCredentials and AlterUserScramCredentials, which are forwarded to the active
// controller.

import { fault } from '../../../src/lib/base/error-code.ts'
import {
  alterUserScramCredentials,
  describeUserScramCredentials
} from '../../../src/lib/kafka/messages/access-messages.ts'
import { scramKeys } from '../../../src/lib/authentication/scram-keys.ts'
import { resultOf, type AdminCalls } from '../../cluster/admin-calls.ts'
import { adminCaller, errorFields, type AdminDependencies } from './admin-requests.ts'
import type { ApiHandler } from './dispatch.ts'
import { faultResponse } from './error-responses.ts'
import { distinctNames } from './paced-lists.ts'
import { pacedHandler } from './paced-handler.ts'

type UserAlteration = Parameters<AdminCalls['alterUsers']>[0]['users'][number]

const TIMEOUT_MS = 10_000
/** The maximum number of credentials per request, as in Kafka. They are hashed before the request is authorized. */
const CREDENTIALS_MAX = 10_000
/**
 * The cost of hashing one credential, relative to processing an ordinary list item. It determines how often the handler
 * yields to the event loop.
 */
const HASH_WEIGHT = 10
/** The SCRAM mechanism names, indexed by Kafka's mechanism code. */
const MECHANISMS = ['UNKNOWN', 'SCRAM-SHA-256', 'SCRAM-SHA-512']

export function credentialHandlers({ calls, random }: AdminDependencies): readonly ApiHandler[] {
  return [
    pacedHandler(describeUserScramCredentials, async ({ users }, { client }, mapPaced) => {
      const listed = await resultOf(calls.listUsers({}, adminCaller(client, TIMEOUT_MS)))
      if (!listed.ok) return faultResponse(describeUserScramCredentials, { users }, listed.fault)
      const known = new Map(listed.value.users.map(({ mechanisms, name }) => [name, mechanisms]))
      const requested = users === null || users.length === 0 ? [...known.keys()] : users.map(({ name }) => name)
      const isRepeated = new Map<string, boolean>()
      await mapPaced(requested, (user) => isRepeated.set(user, isRepeated.has(user)))
      return {
        errorCode: 0,
        errorMessage: null,
        results: await mapPaced(isRepeated, ([user, repeated]) => {
          const error = repeated
            ? fault('DUPLICATE_RESOURCE', `duplicate user ${user} in request`)
            : known.has(user)
              ? undefined
              : fault('RESOURCE_NOT_FOUND', `no SCRAM credential found for user ${user}`)
          return {
            user,
            ...errorFields(error),
            credentialInfos:
              error !== undefined
                ? []
                : known
                    .get(user)!
                    .map(({ iterations, mechanism }) => ({ mechanism: MECHANISMS.indexOf(mechanism), iterations }))
          }
        })
      }
    }),
    pacedHandler(alterUserScramCredentials, async ({ deletions, upsertions }, { client }, mapPaced) => {
      const count = deletions.length + upsertions.length
      if (count > CREDENTIALS_MAX) {
        const error = errorFields(
          fault(
            'INVALID_REQUEST',
            `too many credentials in one request: ${count} (limit ${CREDENTIALS_MAX})`,
            'split the request'
          )
        )
        const names = await distinctNames(
          [...deletions, ...upsertions].map(({ name }) => name),
          mapPaced
        )
        return { results: await mapPaced(names, (user) => ({ user, ...error })) }
      }
      const users = new Map<string, { readonly set: UserAlteration['set'][number][]; readonly remove: string[] }>()
      const of = (name: string) => {
        if (!users.has(name)) users.set(name, { set: [], remove: [] })
        return users.get(name)!
      }
      for (const { mechanism, name } of deletions) of(name).remove.push(nameOf(mechanism))
      await mapPaced(
        upsertions,
        ({ iterations, mechanism, name, salt, saltedPassword }) => {
          const known = nameOf(mechanism)
          of(name).set.push({ mechanism: known, iterations, salt, ...scramKeys(known, saltedPassword) })
        },
        HASH_WEIGHT
      )
      const altered = await resultOf(
        calls.alterUsers(
          {
            users: [...users].map(([user, { remove, set }]) => ({ user, remove, set })),
            requestId: random.id()
          },
          adminCaller(client, TIMEOUT_MS)
        )
      )
      return {
        results: [...users.keys()].map((user, index) => ({
          user,
          ...errorFields(altered.ok ? altered.value.users[index]?.status : altered.fault)
        }))
      }
    })
  ]
}

function nameOf(mechanism: number): string {
  return MECHANISMS[mechanism] ?? MECHANISMS[0]!
}
