// Asks a cluster, through its Kafka listener and as each test user, which requests it allows.

import { readFileSync } from 'node:fs'
import { join } from 'node:path'

import { expect } from 'chai'

import { ErrorCode } from '../../../../src/lib/base/error-code.ts'
import { metadata, saslAuthenticate, saslHandshake } from '../../../../src/lib/kafka/messages/cluster-messages.ts'
import { describeGroups } from '../../../../src/lib/kafka/messages/group-messages.ts'
import { fetch } from '../../../../src/lib/kafka/messages/record-messages.ts'
import { describeTransactions, endTxn } from '../../../../src/lib/kafka/messages/transaction-messages.ts'
import { customCertificate } from '../../../support/custom-certificate.ts'
import { KafkaClient } from '../../../support/kafka-client.ts'
import { HOSTS, kafkaPrincipal, NAMES, USERS } from '../../../support/random-acls.ts'
import { PASSWORD } from './source-security.ts'

const DENIED: ReadonlySet<number> = new Set([
  ErrorCode.TOPIC_AUTHORIZATION_FAILED,
  ErrorCode.GROUP_AUTHORIZATION_FAILED,
  ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED
])

/** By user, host and request: whether it is allowed, or the bit set of the allowed operations. */
export type Verdicts = Readonly<Record<string, boolean | number>>

export class AccessClients {
  readonly #clients = new Map<string, KafkaClient>()

  /** `dir` has the cluster's CA. */
  static async connect(dir: string, addresses: Record<'certificate' | 'password', string>): Promise<AccessClients> {
    const all = new AccessClients()
    const ca = readFileSync(join(dir, 'ca.pem'))
    for (const user of USERS) {
      const { name, organization } = user
      const cert = organization && readFileSync(await customCertificate(dir, `O=${organization},CN=${name}`))
      for (const localAddress of HOSTS) {
        const options = { ca, localAddress, ...(cert && { cert, key: cert }) }
        const client = await KafkaClient.connect(cert ? addresses.certificate : addresses.password, options)
        all.#clients.set(`${kafkaPrincipal(user)} ${localAddress}`, client)
        if (cert) continue
        await client.send(saslHandshake, 1, { mechanism: 'PLAIN' })
        const login = await client.send(saslAuthenticate, 1, { authBytes: Buffer.from(`\0${name}\0${PASSWORD}`) })
        expect(login.errorCode).to.equal(0)
      }
    }
    return all
  }

  async verdicts(): Promise<Verdicts> {
    const lists = await Promise.all(
      [...this.#clients].map(async ([user, client]) =>
        (await verdictsOf(client)).map(([request, verdict]) => [`${user} ${request}`, verdict] as const)
      )
    )
    return Object.fromEntries(lists.flat())
  }

  close(): void {
    for (const client of this.#clients.values()) client.close()
  }
}

async function verdictsOf(client: KafkaClient): Promise<(readonly [string, boolean | number])[]> {
  const isAllowed = (errorCode: number) => !DENIED.has(errorCode)
  const verdicts: (readonly [string, boolean | number])[] = []
  const listed = await client.send(metadata, 9, {
    topics: [...NAMES, 'app-future'].map((name) => ({ name })),
    allowAutoTopicCreation: false,
    includeClusterAuthorizedOperations: true,
    includeTopicAuthorizedOperations: true
  })
  verdicts.push(['cluster', listed.clusterAuthorizedOperations])
  for (const { errorCode, name, topicAuthorizedOperations } of listed.topics) {
    verdicts.push([`topic ${name}`, errorCode === 0 ? topicAuthorizedOperations : isAllowed(errorCode)])
  }
  const partitions = [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1_000 }]
  const topics = NAMES.map((topic) => ({ topic, partitions }))
  for (const one of (await client.send(fetch, 4, { maxWaitMs: 0, minBytes: 0, topics })).responses) {
    verdicts.push([`fetch ${one.topic}`, isAllowed(one.partitions[0]!.errorCode)])
  }
  for (const name of NAMES) {
    const [group] = (await client.send(describeGroups, 5, { groups: [name], includeAuthorizedOperations: true })).groups
    verdicts.push([`group ${name}`, isAllowed(group!.errorCode) && group!.authorizedOperations])
    const described = await client.send(describeTransactions, 0, { transactionalIds: [name] })
    verdicts.push([`describe transaction ${name}`, isAllowed(described.transactionStates[0]!.errorCode)])
    const ended = await client.send(endTxn, 3, {
      transactionalId: name,
      producerId: 1,
      producerEpoch: 0,
      committed: false
    })
    verdicts.push([`end transaction ${name}`, isAllowed(ended.errorCode)])
  }
  return verdicts
}
