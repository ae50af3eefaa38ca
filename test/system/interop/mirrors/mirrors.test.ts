// Migrates from real Kafka clusters with the `weir mirror` commands, while brokers on both sides are killed.

import { expect } from 'chai'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'

import type { MirrorPlan, MirrorPromotion } from '../../../../src/client/admin/mirror-types.ts'
import { openKafkaSource } from '../../../../src/lib/kafka-client/source-client.ts'
import { metadata } from '../../../../src/lib/kafka/messages/cluster-messages.ts'
import { systemClock, systemRandom, systemTimers } from '../../../../src/lib/os/system.ts'
import { systemTcp } from '../../../../src/lib/os/tcp.ts'
import { PLAIN_SOURCE } from '../../../support/fake-kafka.ts'
import { scratch } from '../../../support/scratch.ts'
import { tokenEndpoint } from '../../../support/token-endpoint.ts'
import { isSelected } from '../clients.ts'
import { findWordCount } from '../jars.ts'
import { findShareConsumer, JavaShareConsumer } from '../java-share-consumer.ts'
import { within } from '../within.ts'
import { copyBacklog, followThroughKills, promoteAndResume } from './copy-steps.ts'
import { Migration, numbered, record, required, WAIT, WAIT_MS } from './migration.ts'
import type { SourceKind } from './source-kafka.ts'
import { jaas, PASSWORD, passwordSettings, SESSION_MS, unsignedToken, USER } from './source-security.ts'
import { moveStreams } from './streams-move.ts'

const KAFKA_4 = 'test/tools/bench/peers/kafka/pom.xml'
const KAFKA_3 = 'test/system/interop/clients/kafka-3.4/pom.xml'
const SOURCES: readonly (readonly [title: string, pom: string, SourceKind])[] = [
  ['Kafka 4.4 with SASL_SSL', KAFKA_4, { brokers: 1, isSecure: true }],
  ['Kafka 4.4 with two brokers @slow', KAFKA_4, { brokers: 2 }],
  ['Kafka 3.4 with ZooKeeper @slow', KAFKA_3, { brokers: 1, hasZooKeeper: true }]
]

for (const [title, pom, kind] of SOURCES) {
  describe(`interop: a mirror of ${title}`, function () {
    if (!isSelected('mirrors')) return
    this.timeout(5 * WAIT_MS)
    const newDir = scratch('mirrors')
    const migration = new Migration()

    before(function () {
      return migration.start(this, pom, newDir(), kind)
    })
    afterEach(async () => {
      const { admin } = migration.weir
      for (const { name } of await admin.listMirrors()) await admin.deleteMirror(name, { deleteTopics: true })
    })
    after(() => migration.close())

    it('copies identical records through kills on both sides, and groups and producers resume', async () => {
      await copyBacklog(migration)
      await followThroughKills(migration)
      await promoteAndResume(migration)
    })

    it('moves an exactly-once Kafka Streams application with its state @slow', async function () {
      await moveStreams(migration, required(this, await findWordCount()).classpath)
    })

    if (kind.isSecure) {
      it('logs in with every mechanism, and explains wrong settings @slow', () => tryLogins(migration))
      it('keeps a connection beyond the lifetime of its SASL session @slow', () => outliveSession(migration))
    }

    if (kind.brokers > 1) {
      it('copies and verifies under a quota of the source', () => copyUnderQuota(migration))
      it('moves a KIP-848 group and a drained share group, once their members have left', async function () {
        await moveNewerGroups(migration, required(this, await findShareConsumer()).classpath)
      })
    }

    it('stops at a re-created topic, and is promoted by force after the source has died @slow', () =>
      loseSource(migration))
  })
}

async function tryLogins(migration: Migration): Promise<void> {
  const dryRun = (settings: Record<string, string>) => [
    ...['create', 'login', '--dry-run', '--topic', 'login'],
    ...migration.from(settings)
  ]
  await migration.createTopic('login')
  let token = unsignedToken()
  await using endpoint = await tokenEndpoint(() => [200, JSON.stringify({ access_token: token })])
  const oauth = {
    'sasl.mechanism': 'OAUTHBEARER',
    'sasl.oauthbearer.token.endpoint.url': endpoint.url,
    'sasl.jaas.config': jaas('OAuthBearer', `clientId="${USER}" clientSecret="${PASSWORD}"`)
  }
  for (const settings of [passwordSettings('PLAIN'), passwordSettings('SCRAM-SHA-256'), oauth]) {
    expect((await migration.mirror<MirrorPlan>(...dryRun(settings))).topics).to.have.length(1)
  }
  token = 'not.a.token'
  for (const [settings, reason] of [
    [oauth, /token was rejected/],
    [passwordSettings('SCRAM-SHA-512', `${PASSWORD}!`), /credentials were rejected/],
    [{ 'security.protocol': 'SASL_PLAINTEXT' }, /requires TLS/],
    [{ 'security.protocol': 'SSL' }, /requires SASL/],
    [{ 'ssl.keystore.location': '' }, /client certificate|TLS settings/],
    [{ 'ssl.truststore.location': '' }, /unable to verify/]
  ] as const) {
    expect(await migration.failure(...dryRun(settings))).to.match(reason)
  }
}

async function outliveSession({ kafka }: Migration): Promise<void> {
  const [ca = '', cert = ''] = ['ca.pem', 'client.pem'].map((file) => readFileSync(join(kafka.dir, file), 'utf8'))
  const source = openKafkaSource(
    { clock: systemClock(), timers: systemTimers(), random: systemRandom(), tcp: systemTcp() },
    {
      name: 'session',
      source: { ...PLAIN_SOURCE, tls: true, ca, cert, mechanism: 'SCRAM-SHA-256', username: USER },
      secrets: { password: PASSWORD, token: '', key: cert }
    }
  )
  try {
    const connection = await source.connect(kafka.secureAddress)
    await setTimeout(SESSION_MS + 100)
    expect((await connection.send(metadata, { topics: [] })).brokers).to.have.length(1)
  } finally {
    source.close()
  }
}

async function copyUnderQuota(migration: Migration): Promise<void> {
  await migration.createTopic('limited')
  // Kafka allows a burst of ten seconds' worth.
  await migration.probe.run({ op: 'limit', clientId: 'weir-mirror-limited', bytesPerSecond: 50_000 })
  const records = Array.from({ length: 70 }, () => record('k', 'v'.repeat(10_000)))
  await migration.client('kafka').produce({ topic: 'limited', records })
  await migration.mirror('create', 'limited', ...migration.from(), '--topic', 'limited')
  await migration.mirror('status', 'limited', ...WAIT)
  await migration.expectIdentical(['limited'])
  expect(await migration.mirror('verify', 'limited')).to.include({ identical: true, records: 70 })
}

async function moveNewerGroups(migration: Migration, classpath: string): Promise<void> {
  const before = migration.client('kafka')
  const after = migration.client('weir')
  const member = { group: 'modern', topics: ['jobs'], protocol: 'consumer' } as const
  const startWorker = (side: 'kafka' | 'weir') =>
    new JavaShareConsumer(classpath, [migration.bootstrap(side)], 'jobs', 'share.acknowledgement.mode=explicit')
  await migration.createTopic('jobs')
  await migration.probe.run({ op: 'shareFromStart', group: 'jobs' })
  await before.produce({ topic: 'jobs', records: [record('k', 'done')] })
  await before.join(member)
  expect((await before.poll(1, 80_000)).records).to.have.length(1)
  await before.commit(member.group, 'jobs', 0, 1, '')
  using oldWorker = startWorker('kafka')
  await oldWorker.receive()
  expect(await oldWorker.commit('ACCEPT')).to.deep.equal([])
  await migration.mirror('create', 'groups', ...migration.from(), '--topic', 'jobs')
  await migration.mirror('status', 'groups', ...WAIT)
  const { blockers } = await migration.weir.admin.promoteMirror('groups', { validateOnly: true })
  expect(blockers.map(({ group }) => group)).to.include.members(['modern', 'jobs'])

  await Promise.all([before.leave(), oldWorker.close()])
  await migration.mirror('promote', 'groups', '--yes', ...WAIT)
  await after.produce({ topic: 'jobs', records: [record('k', 'waiting')] })
  await after.join(member)
  expect((await after.poll(1, 80_000)).records.map(({ offset }) => offset)).to.deep.equal([1])
  await after.leave()
  using newWorker = startWorker('weir')
  expect((await newWorker.receive()).map(({ value }) => value)).to.deep.equal(['waiting'])
}

async function loseSource(migration: Migration): Promise<void> {
  const java = migration.client('kafka')
  for (const topic of ['lost-open', 'lost-replaced']) await migration.createTopic(topic)
  await java.produce({ topic: 'lost-replaced', records: numbered('old', 2) })
  await migration.probe.run({ op: 'begin', topic: 'lost-open' })
  await java.produce({ topic: 'lost-open', records: numbered('plain', 1) })
  await migration.mirror('create', 'lost', ...migration.from(), '--topic', 'lost-*')
  await migration.mirror('status', 'lost', ...WAIT)

  await java.delete('lost-replaced')
  await within(WAIT_MS, () => migration.createTopic('lost-replaced').then(() => undefined, String))
  await java.produce({ topic: 'lost-replaced', records: numbered('new', 5) })
  expect(await migration.stopCode('lost', 'lost-replaced')).to.be.oneOf(['recreated', 'deleted'])

  await migration.kafka.kill()
  await migration.failure('promote', 'lost', '--yes', '--wait', '1s')
  const { warnings } = await migration.mirror<MirrorPromotion>('promote', 'lost', '--yes', '--force')
  expect(JSON.stringify(warnings)).to.include('transaction')
  await migration.client('weir').produce({ topic: 'lost-open', records: numbered('here', 1) })
  const keys = async (topic: string) => (await migration.read('weir', topic))[0]!.records.map(({ key }) => key)
  expect(await keys('lost-open')).to.deep.equal(['plain0', 'here0'])
  expect(await keys('lost-replaced')).to.deep.equal(['old0', 'old1'])
}
