// Sets a password as Kafka's admin clients do, with a new random salt.

import { randomBytes } from 'node:crypto'
import { readFileSync } from 'node:fs'

import { expect } from 'chai'

import { alterUserScramCredentials } from '../../src/lib/kafka/messages/access-messages.ts'
import type { ClientTls } from '../../src/lib/os/client-file.ts'
import { saltedPassword } from '../../src/lib/os/scram.ts'
import { KafkaClient } from './kafka-client.ts'

export async function setKafkaPassword(
  address: string,
  admin: ClientTls,
  name: string,
  password: string
): Promise<void> {
  const cert = readFileSync(admin.cert!)
  const salt = randomBytes(16)
  const iterations = 4_096
  const salted = await saltedPassword('SCRAM-SHA-256', password, salt, iterations)
  const client = await KafkaClient.connect(address, { ca: readFileSync(admin.ca!), cert, key: cert })
  const upsertions = [{ name, mechanism: 1, iterations, salt, saltedPassword: salted }]
  const { results } = await client.send(alterUserScramCredentials, 0, { deletions: [], upsertions })
  client.close()
  expect(results[0]?.errorCode).to.equal(0)
}
