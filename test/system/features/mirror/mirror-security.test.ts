// Runs a mirror between two secured clusters, and checks permissions on both sides, forwarding, auditing and secrets.

import { readFileSync } from 'node:fs'

import { expect } from 'chai'

import { LocalCluster } from '../../../../src/cli/local/local-cluster.ts'
import { connect, readClientFile, type Weir } from '../../../../src/client/index.ts'
import { methods } from '../../../../src/lib/rpc/protos.ts'
import { until } from '../../../support/ledger.ts'
import { filesWith } from '../../../support/search-files.ts'
import { scratch } from '../../../support/scratch.ts'
import { PASSWORD, RequestSender, SETTINGS } from '../../../unit/src/lib/access/callers.ts'

const SECRET = 'hunter2-of-the-source'
const TIMEOUT_MS = 30_000

const allow = (user: string, operation: string, resourceType = 'CLUSTER', resourceName = 'kafka-cluster') => ({
  principal: `User:${user}`,
  operation,
  resourceType,
  resourceName
})

describe('a mirror between secured clusters', function () {
  this.timeout(120_000)
  const newDir = scratch('mirror-security')
  const opened: { close(): unknown }[] = []
  after(async () => {
    for (const one of opened.toReversed()) await one.close()
  })

  async function start(brokers: number, secure = true): Promise<[LocalCluster, Weir, string]> {
    const data = newDir()
    const configs = secure ? { controllerConfig: SETTINGS, brokerConfig: SETTINGS } : {}
    const cluster = await LocalCluster.start({
      controllers: 1,
      brokers,
      port: 'free',
      data,
      secure,
      logLevel: 'info',
      ...configs
    })
    opened.push(cluster)
    const weir = await connect(secure ? readClientFile(cluster.clientFile!) : { bootstrap: cluster.bootstrap })
    opened.push(weir)
    return [cluster, weir, data]
  }

  it('reports missing rights, acts as the caller on any broker, and reveals no secret', async () => {
    const [source, sourceClient] = await start(1)
    const original = sourceClient.admin
    const [target, { admin }, targetDir] = await start(2)
    for (const name of ['public', 'classified', 'unreadable', 'unconfigurable', 'invisible']) {
      await original.createTopic({ name, partitions: 1, replicationFactor: 1 })
    }
    await original.setUser('mirror', SECRET)
    await original.addAcls([
      ...['public', 'classified', 'unconfigurable'].map((name) => allow('mirror', 'READ', 'TOPIC', name)),
      ...['public', 'classified', 'unreadable'].map((name) => allow('mirror', 'DESCRIBE_CONFIGS', 'TOPIC', name)),
      allow('mirror', 'DESCRIBE', 'TOPIC', 'unreadable'),
      { ...allow('mirror', 'DESCRIBE', 'GROUP', 'app-'), patternType: 'PREFIXED' }
    ])
    for (const user of ['viewer', 'operator']) await admin.setUser(user, PASSWORD)
    await admin.addAcls([
      allow('viewer', 'DESCRIBE'),
      allow('viewer', 'DESCRIBE', 'TOPIC', 'public'),
      allow('operator', 'ALTER')
    ])
    const tls = { ca: readFileSync(readClientFile(source.clientFile!).tls!.ca!, 'utf8') }
    const login = (password: string) => ({
      bootstrap: source.kafkaBootstrap,
      tls,
      sasl: { mechanism: 'PLAIN', username: 'mirror', password } as const
    })

    const refused = await admin.createMirror({ name: 'm', source: login(`${SECRET}?`) }).then(() => '', String)
    expect(refused).to.include('INVALID_CONFIG')
    const [, unsecured] = await start(1, false)
    const narrow = { topics: { include: ['public'] }, groups: { include: ['app-*'] } }
    const exposed = await unsecured.admin.createMirror({
      name: 'm',
      source: login(SECRET),
      ...narrow,
      validateOnly: true
    })
    expect(exposed.warnings.map(({ code, name }) => name ?? code)).to.deep.equal(['secrets', 'access:acls'])
    const plan = await admin.createMirror({ name: 'm', source: login(SECRET), topics: { include: ['*', 'invisible'] } })
    expect(plan.problems.map(({ code, topic }) => `${code} ${topic}`)).to.deep.equal([
      'denied invisible',
      'denied unconfigurable',
      'denied unreadable'
    ])
    expect(plan.warnings.map(({ message, name }) => name ?? /every (\w+)/.exec(message)?.[1])).to.deep.equal([
      'access:acls',
      'topic',
      'group'
    ])
    expect(await admin.describeMirror('m')).to.include({ caughtUp: false })
    await admin.updateMirror('m', { source: login(SECRET), topics: { exclude: ['un*'] } })
    await admin.pauseMirror('m')
    await admin.resumeMirror('m')
    const status = await admin.waitForMirror('m', { timeoutMs: 60_000 })

    const { grpc } = target.brokers.find(({ id }) => id !== status.managerId)!
    const [viewer, operator] = ['viewer', 'operator'].map((user) => new RequestSender(target).dialGrpc(user, grpc))
    opened.push(viewer!, operator!)
    const seen = await viewer!.call(methods.mirrors.describeMirror, { name: 'm', partitionsOf: [] }, TIMEOUT_MS)
    expect(seen.topics.map(({ name }) => name)).to.deep.equal(['public'])
    const deletion = { name: 'm', deleteTopics: true, requestId: '' }
    const skip = { name: 'm', topics: ['public'], acceptGap: true }
    for (const outcome of [
      await operator!.call(methods.mirrors.deleteMirror, deletion, TIMEOUT_MS).catch(String),
      await operator!.call(methods.mirrors.resumeMirror, skip, TIMEOUT_MS).catch(String)
    ])
      expect(outcome).to.include('not authorized to DELETE topic')
    const promotion = { name: 'm', topics: [], force: false, dryRun: false, accept: [] }
    await until(
      async () => (await operator!.call(methods.mirrors.promoteMirror, promotion, TIMEOUT_MS)).blockers[0]?.message
    )

    const logs = [...target.controllers, ...target.brokers].map(({ logFile }) => readFileSync(logFile, 'utf8')).join('')
    expect(
      logs
        .split('\n')
        .filter((line) => line.includes('PromoteMirror'))
        .join()
    ).to.include('User:operator')
    expect(JSON.stringify([refused, plan, status, logs, await admin.listHistory()])).not.to.include('hunter2')

    const straggler = sourceClient.producer()
    await straggler.send({ topic: 'public', value: 'late' })
    await straggler.close()
    expect((await admin.describeMirror('m')).warnings.map(({ code }) => code)).to.deep.equal(['late'])
    expect(filesWith(targetDir, SECRET)).to.not.deep.equal([])
    await admin.deleteMirror('m')
    await until(() => Promise.resolve(filesWith(targetDir, SECRET)[0]))
  })
})
