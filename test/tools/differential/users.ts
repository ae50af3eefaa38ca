// The test users, which are the same for Weir and Kafka. Their cluster-level permissions never change, because test
// cases run concurrently. Each test case grants permissions only on its own topics, groups and transactional ids.

import { saltedPassword } from '../../../src/lib/os/scram.ts'
import { alterUserScramCredentials } from '../../../src/lib/kafka/messages/access-messages.ts'
import { saslAuthenticate, saslHandshake } from '../../../src/lib/kafka/messages/cluster-messages.ts'
import type { Operation } from '../../../src/lib/metadata/acl.ts'
import { KafkaClient } from '../../support/kafka-client.ts'

/** The cluster operations that each user may perform. `admin` is a super user and needs no ACLs. */
export const CLUSTER_PERMISSIONS = {
  admin: [],
  alice: [],
  bob: [],
  auditor: ['DESCRIBE', 'DESCRIBE_CONFIGS'],
  operator: ['ALTER', 'ALTER_CONFIGS', 'CREATE', 'CLUSTER_ACTION', 'IDEMPOTENT_WRITE']
} as const satisfies Record<string, readonly Operation[]>

export type User = keyof typeof CLUSTER_PERMISSIONS
export const USERS = Object.keys(CLUSTER_PERMISSIONS) as readonly User[]
/** The user name for a connection that does not authenticate. */
export const UNAUTHENTICATED = 'nobody'

export function passwordOf(user: string): string {
  return `${user}-password`
}

export async function connectAs(address: string, user: string): Promise<KafkaClient> {
  const client = await KafkaClient.connect(address)
  if (user === UNAUTHENTICATED) return client
  await client.send(saslHandshake, 1, { mechanism: 'PLAIN' })
  const { errorCode, errorMessage } = await client.send(saslAuthenticate, 2, {
    authBytes: Buffer.from(`\0${user}\0${passwordOf(user)}`)
  })
  if (errorCode === 0) return client
  client.close()
  throw new Error(`${user} cannot authenticate at ${address}: ${errorMessage}`)
}

/** Stores a SCRAM-SHA-256 credential for each user. */
export async function createUsers(client: KafkaClient): Promise<void> {
  const salt = Buffer.from('differential')
  const iterations = 4096
  const upsertions = await Promise.all(
    USERS.map(async (name) => ({
      name,
      mechanism: 1,
      iterations,
      salt,
      saltedPassword: await saltedPassword('SCRAM-SHA-256', passwordOf(name), salt, iterations)
    }))
  )
  const { results } = await client.send(alterUserScramCredentials, 0, { deletions: [], upsertions })
  const failed = results.find(({ errorCode }) => errorCode !== 0)
  if (failed !== undefined) throw new Error(`failed to create user ${failed.user}: ${failed.errorMessage}`)
}
