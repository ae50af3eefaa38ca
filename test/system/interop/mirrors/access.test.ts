// Migrates from a real Kafka with random ACLs, and compares what password and certificate users may do on both sides.
// RUNS sets the number of cases for each configuration, and SEED the first of them.

import { readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'

import { expect } from 'chai'

import { LocalCluster } from '../../../../src/cli/local/local-cluster.ts'
import type { MirrorProblem, NewMirror } from '../../../../src/client/admin/mirror-types.ts'
import { connect, readClientFile, type Weir } from '../../../../src/client/index.ts'
import { seededRandom } from '../../../../src/lib/base/seeded-random.ts'
import { createAcls, deleteAcls, describeAcls } from '../../../../src/lib/kafka/messages/access-messages.ts'
import { createTopics } from '../../../../src/lib/kafka/messages/topic-messages.ts'
import { findCoordinator, offsetCommit } from '../../../../src/lib/kafka/messages/group-messages.ts'
import { aclKey, type Acl } from '../../../../src/lib/metadata/acl.ts'
import { KafkaClient } from '../../../support/kafka-client.ts'
import { creationOf, NAMES, randomAcls, USERS } from '../../../support/random-acls.ts'
import { scratch } from '../../../support/scratch.ts'
import { isSelected } from '../clients.ts'
import { findRealKafka } from '../real-kafka.ts'
import { within } from '../within.ts'
import { AccessClients, type Verdicts } from './access-clients.ts'
import { required, WAIT_MS } from './migration.ts'
import { SourceKafka } from './source-kafka.ts'
import { jaas, PASSWORD, USER } from './source-security.ts'

const RUNS = Number(process.env['RUNS'] || 20)
const SEED = Number(process.env['SEED'] || 1)
const PASSWORD_USERS = USERS.filter(({ organization }) => organization === undefined).map(({ name }) => name)
const KAFKA_NAMES = { 'ssl.principal.mapping.rules': 'DEFAULT', 'super.users': 'User:CN=admin' }
const OPEN = { 'allow.everyone.if.no.acl.found': 'true' }
const ANY_ACL = {
  resourceTypeFilter: 1,
  resourceNameFilter: null,
  patternTypeFilter: 1,
  principalFilter: null,
  hostFilter: null,
  operation: 1,
  permissionType: 1
}
const READ: Acl = {
  resourceType: 'TOPIC',
  resourceName: 'pay',
  patternType: 'LITERAL',
  principal: 'User:*',
  host: '*',
  operation: 'READ',
  permission: 'ALLOW'
}

type Settings = Readonly<Record<string, string>>

/** Kafka never reveals its super users, so every promotion reports them as unknown. No test user is one. */
function objectionsIn(problems: readonly MirrorProblem[]): string[] {
  const differences = problems.filter(({ name }) => name !== undefined && name !== 'access:super-users')
  return differences.map(({ effect, name }) => `${effect} ${name}`).sort()
}

class Source {
  kafka!: SourceKafka
  clients!: AccessClients
  #admin!: KafkaClient

  async start(context: Mocha.Context, dir: string, more: Settings): Promise<void> {
    const passwords = [USER, ...PASSWORD_USERS].map((name) => `user_${name}="${PASSWORD}"`)
    const settings = {
      'connections.max.reauth.ms': '0',
      'listener.name.sasl_ssl.ssl.client.auth': 'none',
      'listener.name.sasl_ssl.plain.sasl.jaas.config': jaas('Plain', passwords.join(' ')),
      ...more
    }
    const { classpath } = required(context, await findRealKafka())
    this.kafka = new SourceKafka(classpath, dir, { brokers: 1, isSecure: true, settings })
    await this.kafka.start()
    this.#admin = await KafkaClient.connect(this.kafka.bootstrap)
    const topics = NAMES.map((name) => ({ name, numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }))
    await this.#admin.send(createTopics, 4, { topics })
    for (const name of NAMES) await within(WAIT_MS, () => this.#commit(name))
    const { certificateAddress: certificate, secureAddress: password } = this.kafka
    this.clients = await AccessClients.connect(dir, { certificate, password })
  }

  async close(): Promise<void> {
    this.clients?.close()
    this.#admin?.close()
    await this.kafka?.kill()
  }

  async setAcls(acls: readonly Acl[]): Promise<void> {
    await this.#admin.send(deleteAcls, 3, { filters: [ANY_ACL] })
    await this.#awaitCount(0)
    await this.#admin.send(createAcls, 3, { creations: acls.map(creationOf) })
    await this.#awaitCount(new Set(acls.map(aclKey)).size)
  }

  #awaitCount(expected: number): Promise<void> {
    return within(WAIT_MS, async () => {
      const { length } = (await this.#admin.send(describeAcls, 3, ANY_ACL)).resources.flatMap(({ acls }) => acls)
      return length === expected ? undefined : `Kafka has ${length} of ${expected} ACLs`
    })
  }

  async #commit(name: string): Promise<string | undefined> {
    await this.#admin.send(findCoordinator, 1, { key: name, keyType: 0 })
    const topics = [{ name, partitions: [{ partitionIndex: 0, committedOffset: 0, committedMetadata: '' }] }]
    const response = await this.#admin.send(offsetCommit, 5, { groupId: name, memberId: '', topics })
    const { errorCode } = response.topics[0]!.partitions[0]!
    return errorCode === 0 ? undefined : `the commit failed with error ${errorCode}`
  }
}

async function withTarget(
  more: Settings,
  act: (admin: Weir['admin'], clients: AccessClients) => Promise<void>
): Promise<void> {
  const config = { 'tls.client.auth': 'none', 'sasl.enabled.mechanisms': 'PLAIN', ...more }
  const options = { controllers: 1, brokers: 1, port: 'free', secure: true } as const
  const cluster = await LocalCluster.start({ ...options, brokerConfig: config, controllerConfig: config })
  let clients: AccessClients | undefined
  try {
    const file = readClientFile(cluster.clientFile!)
    await using weir = await connect(file)
    for (const name of PASSWORD_USERS) await weir.admin.setUser(name, PASSWORD)
    const address = cluster.kafkaBootstrap[0]!
    clients = await AccessClients.connect(dirname(file.tls!.ca!), { certificate: address, password: address })
    await act(weir.admin, clients)
  } finally {
    clients?.close()
    await cluster.close()
  }
}

function exposedReads(source: Verdicts, here: Verdicts): string[] {
  return Object.keys(source).filter((request) => request.includes(' fetch ') && here[request] && !source[request])
}

/**
 * Each case changes all ACLs while the mirror runs. A quarter of them find the ACLs of the previous case, as after a
 * rehearsal, and a quarter have a filter. Resolves with the number of promotions without objections.
 */
async function runCases(source: Source, admin: Weir['admin'], clients: AccessClients): Promise<number> {
  const counts = { unobjected: 0, reported: 0, refused: 0, 'objections with equal verdicts': 0, allowed: 0 }
  for (let seed = SEED; seed < SEED + RUNS; seed++) {
    const random = seededRandom(seed)
    const first = randomAcls(random, random.below(12))
    const last = randomAcls(random, 3 + random.below(12))
    if (random.below(4) > 0) await admin.removeAcls({ host: '' })
    await source.setAcls(first)
    const topics = { exclude: random.below(4) === 0 ? ['other'] : [] }
    await admin.createMirror({ name: 'm', source: { bootstrap: [source.kafka.bootstrap] }, topics, copyAcls: true })
    await admin.waitForMirror('m', { timeoutMs: WAIT_MS })
    await source.setAcls(last)
    await admin.waitForMirror('m', { timeoutMs: WAIT_MS })
    const { blockers } = await admin.promoteMirror('m', { validateOnly: true, waitMs: 0 })
    const accept = blockers.flatMap(({ name }) => name ?? [])
    const objections = objectionsIn((await admin.promoteMirror('m', { accept, waitMs: WAIT_MS })).warnings)
    const [expected, actual] = await Promise.all([source.clients.verdicts(), clients.verdicts()])
    const changes = Object.keys(expected)
      .filter((request) => actual[request] !== expected[request])
      .map((request) => `${request}: ${expected[request]} at Kafka, ${actual[request]} here`)
    const context = `SEED=${seed}, ${objections.join()}`
    if (accept.length === 0) expect(exposedReads(expected, actual), context).to.deep.equal([])
    if (objections.length === 0) {
      expect(changes, context).to.deep.equal([])
      counts.allowed += Object.values(actual).filter(Boolean).length
    } else if (changes.length === 0) counts['objections with equal verdicts']++
    counts[accept.length > 0 ? 'refused' : objections.length > 0 ? 'reported' : 'unobjected']++
    await admin.deleteMirror('m')
    for (const name of NAMES) await admin.deleteTopic(name)
  }
  console.log(`      ${RUNS} cases: ${JSON.stringify(counts)}`)
  return counts.unobjected
}

function describeSource(title: string, settings: Settings, define: (source: Source) => void): void {
  describe(`interop: access after a migration from Kafka 4.4 ${title}`, function () {
    if (!isSelected('mirrors')) return
    this.timeout(5 * WAIT_MS + RUNS * 30_000)
    const newDir = scratch('mirror-access')
    const source = new Source()
    before(function () {
      return source.start(this, newDir(), settings)
    })
    after(() => source.close())
    define(source)
  })
}

describeSource('that denies by default', {}, (source) => {
  it('keeps out a denied certificate user, and reports those whom common names would lock out or let in', () =>
    withTarget({}, async (admin, clients) => {
      const acls = [READ, { ...READ, principal: 'User:CN=bob,O=Acme', permission: 'DENY' } as const]
      await source.setAcls(acls)
      await admin.createMirror({ name: 'm', source: { bootstrap: [source.kafka.bootstrap] }, copyAcls: true })
      const { warnings } = await admin.waitForMirror('m', { timeoutMs: WAIT_MS })
      expect(await clients.verdicts()).to.include({
        'User:CN=bob,O=Acme 127.0.0.1 fetch pay': false,
        'User:CN=carol,O=Acme 127.0.0.1 fetch pay': true
      })
      expect(objectionsIn(warnings)).to.deep.equal(['deny access:certificates'])
      await source.setAcls([...acls, { ...READ, resourceName: 'app', principal: 'User:alice' }])
      await admin.waitForMirror('m', { timeoutMs: WAIT_MS })
      const { blockers } = await admin.promoteMirror('m', { validateOnly: true })
      expect(objectionsIn(blockers)).to.include('expose access:certificates')
    }))

  it("gives every request the same verdict after a promotion without objections, with Kafka's user names", () =>
    withTarget(KAFKA_NAMES, async (admin, clients) => {
      expect(await runCases(source, admin, clients)).to.be.at.least(Math.floor(RUNS / 4))
    }))

  it('objects whenever common names change a verdict @slow', () =>
    withTarget({}, async (admin, clients) => {
      await runCases(source, admin, clients)
    }))
})

describeSource('that allows by default @slow', OPEN, (source) => {
  it('finds that setting, although Kafka hides its value', () =>
    withTarget(KAFKA_NAMES, async (admin) => {
      const principal = `User:${USER}`
      const cluster = { resourceType: 'CLUSTER', resourceName: 'kafka-cluster' } as const
      await source.setAcls([{ ...READ, ...cluster, principal, operation: 'DESCRIBE' }])
      const tls = { ca: readFileSync(join(source.kafka.dir, 'ca.pem'), 'utf8') }
      const login = {
        bootstrap: [source.kafka.secureAddress],
        tls,
        sasl: { mechanism: 'PLAIN', username: USER, password: PASSWORD }
      } as const
      const objectionsTo = async (from: NewMirror['source']) =>
        objectionsIn(
          (await admin.createMirror({ name: 'm', source: from, copyAcls: true, validateOnly: true })).warnings
        )
      expect(await objectionsTo(login)).to.include('deny access:default')
      // A super user is allowed everything, whatever the setting is.
      expect(await objectionsTo({ bootstrap: [source.kafka.bootstrap] })).to.include('unknown access:default')
    }))
})
