// Runs every procedure of docs/backup.md on real processes, with the commands that the page contains.

import { expect } from 'chai'
import { lstatSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'

import { decodeBackup } from '../../../controller/quorum/quorum-restore.ts'
import { SCHEMA_ID_GAP } from '../../../src/lib/metadata/schema-registry.ts'
import { testGuide, type Step } from './guide.ts'
import type { OperatedCluster } from './operated-cluster.ts'

const RECOVER = 'weir quorum recover --config /etc/weir/controller.yaml'
/** Commands that need no broker, and a part of their output. */
const WITHOUT_BROKERS = [
  ['topic alter flights --set retention.ms=-1', 'changed topic flights'],
  ['topic describe flights', 'retention.ms'],
  ['config alter broker --set log.retention.ms=-1', 'changed all brokers'],
  ['quota set --user alice --produce 1000', ''],
  ['acl add bob read topic:flights', '1 added'],
  ['user set bob --files users', 'bob.json'],
  ['node list', 'fenced'],
  ['explain flights', 'Start brokers 1 and 2']
] as const

async function loseControllers(cluster: OperatedCluster): Promise<void> {
  await cluster.stopAll()
  for (const node of cluster.controllers) cluster.replaceDisk(node)
}

async function takeInventories(cluster: OperatedCluster, step: Step): Promise<void> {
  for (const { dir, id } of cluster.brokers) {
    await step(/log inventory/, {
      replace: { '/var/lib/weir/broker': dir, 'broker-1.inventory': `broker-${id}.inventory` }
    })
  }
}

describe('the manual: the backup guide', () => {
  const procedure = testGuide('docs/backup.md', ['Backup and restore'])

  procedure(['Taking a backup'], { controllers: 1, brokers: 1 }, async (cluster, step) => {
    const path = (name: string) => join(cluster.dir, name)
    // The users make the backup larger than the file size limit below.
    await cluster.use(({ admin }) =>
      Promise.all(['a', 'b', 'c', 'd', 'e', 'f'].map((name) => admin.setUser(name, 'a long password')))
    )
    await cluster.succeed('ln -s linked metadata.backup; mkfifo pipe; ln -s redirected stdout')
    await step(/backup \/var/)
    await step(/backup - /)
    await cluster.succeed('gunzip metadata.backup.gz --stdout > streamed')
    await cluster.succeed('cat pipe > piped & weir quorum backup pipe && wait')
    await cluster.succeed('weir quorum backup stdout --format json > redirected')
    for (const name of ['linked', 'streamed', 'piped', 'redirected']) {
      expect(decodeBackup(readFileSync(path(name)), name).image.users.size).to.equal(6)
    }
    expect(lstatSync(path('metadata.backup')).isSymbolicLink()).to.equal(true)
    for (const name of ['linked', 'metadata.backup.gz']) expect(statSync(path(name)).mode & 0o777).to.equal(0o600)

    for (const [command, code, message] of [
      ['exec 3<> pipe 4> pipe 3<&-; weir quorum backup - >&4', 1, 'EPIPE'],
      ['ulimit -f 1; NODE_DISABLE_COMPILE_CACHE=1 weir quorum backup - > cut', 1, 'EFBIG'],
      [`${RECOVER} --from - --yes < cut`, 1, 'stdin is truncated'],
      [`cat cut > pipe & ${RECOVER} --from pipe --yes`, 1, 'pipe is truncated'],
      [`${RECOVER} --from - --inventory - --yes`, 2, 'only one']
    ] as const) {
      expect(await cluster.shell(command), command)
        .to.include({ code })
        .and.have.property('err')
        .contain(message)
    }
  })

  procedure(
    ['Restoring a backup'],
    { controllers: 3, brokers: 2, secure: true, schemaRegistry: true },
    async (cluster, step) => {
      await cluster.createTopic('flights', [1, 2])
      await cluster.succeed('weir user set alice --files users && weir acl add alice describe cluster')
      await step(/backup \/var/)
      await step(/backup - /)
      await cluster.createTopic('newer', [2])
      const register = (type: string) => cluster.use(({ schemas }) => schemas.register(type, { schema: `"${type}"` }))
      const { id } = await register('string')
      await loseControllers(cluster)

      await takeInventories(cluster, step)
      expect(await step(/--from \/var.* --dry-run/)).to.match(/newer +created/)
      await step(/--from \/var.* --yes/)
      cluster.replaceDisk(cluster.controller(1))
      expect(await step(/--from - /)).to.contain('created a new quorum from stdin')
      await cluster.start(...cluster.controllers)

      expect(await step(/acl list/)).to.contain('alice')
      for (const [command, output] of WITHOUT_BROKERS) {
        // A command that waits for a broker until its timeout fails the test.
        const out = await cluster.succeed(`weir ${command} --timeout 3m --bootstrap ${cluster.controller(2).grpc}`)
        expect(out, command).to.contain(output)
      }
      const asAlice = (command: string) =>
        cluster.shell(`weir ${command} --client users/alice.json --bootstrap controller-1:7101`)
      expect(await asAlice('quorum status')).to.include({ code: 0 })
      expect((await asAlice('user remove bob --format json')).out).to.contain('CLUSTER_AUTHORIZATION_FAILED')
      await step(/user remove/)

      await cluster.start(...cluster.brokers)
      expect((await asAlice('quorum status --format json')).out).to.contain('SASL_AUTHENTICATION_FAILED')
      await step(/log.cleanup.paused/)
      for (const topic of ['flights', 'newer']) await cluster.expectValues(topic, ['first'])
      expect(await cluster.use(({ schemas }) => schemas.getSchema(id))).to.include({ schema: '"string"' })
      expect((await register('int')).id).to.be.above(SCHEMA_ID_GAP)
      expect((await cluster.use(({ admin }) => admin.describeCluster())).health.cleanupPaused).to.not.equal(true)
    }
  )

  procedure(['Changes made after the backup'], { controllers: 1, brokers: 1 }, async (cluster, step) => {
    await cluster.createTopic('flights', [1])
    await step(/backup \/var/)
    await cluster.createTopic('newer', [1])
    await loseControllers(cluster)
    await cluster.succeed(`${RECOVER} --from metadata.backup --yes`)
    await cluster.start(...cluster.controllers, ...cluster.brokers)
    await cluster.expectValues('flights', ['first'])
    await cluster.waitUntil('a stray replica', async (admin) =>
      (await admin.doctor()).findings.some(({ code }) => code === 'stray-replicas')
    )

    await loseControllers(cluster)
    await cluster.succeed('cd /var/lib/weir/broker && mv newer-0.*-stray newer-0')
    await takeInventories(cluster, step)
    await step(/--from \/var.* --yes/)
    await cluster.start(...cluster.controllers, ...cluster.brokers)
    await cluster.expectValues('flights', ['first', 'check'])
    await cluster.expectValues('newer', ['first'])
  })

  procedure(['Backing up records'], { controllers: 1, brokers: 1 }, async (cluster, step) => {
    await cluster.createTopic('flights', [1])
    for (const command of [/consume/, /topic create/, /produce/]) await step(command)
    await cluster.expectValues('flights-restored', ['first'])
  })
})
