// Tests that dead letters show no record to a user who may not read its topic.

import { expect } from 'chai'

import { LocalCluster } from '../../../../src/cli/local/local-cluster.ts'
import { connect, readClientFile, type NewAcl, type Weir } from '../../../../src/client/index.ts'
import { failureOf } from '../../../support/failures.ts'
import { until } from '../../../support/ledger.ts'
import { scratch } from '../../../support/scratch.ts'
import { TestQueue } from './test-queue.ts'

const PASSWORD = 'a password for tests'

describe('access to dead letters', () => {
  const newDir = scratch('dead-letter-access')
  const clients: Weir[] = []
  let cluster: LocalCluster
  let weir: Weir

  before(async () => {
    const options = { controllers: 1, brokers: 1, port: 'free', secure: true, logLevel: 'error' } as const
    cluster = await LocalCluster.start({ ...options, data: newDir() })
    clients.push((weir = await connect(readClientFile(cluster.clientFile!))))
  })
  after(async () => {
    await Promise.all(clients.map((client) => client.close()))
    await cluster.close()
  })

  /** Each grant has the form `OPERATION TYPE NAME`. */
  async function connectUser(user: string, ...grants: string[]): Promise<Weir> {
    await weir.admin.setUser(user, PASSWORD)
    await weir.admin.addAcls(
      grants.map((grant) => {
        const [operation, resourceType, resourceName] = grant.split(' ')
        return { principal: `User:${user}`, operation, resourceType, resourceName } as NewAcl
      })
    )
    const { bootstrap, tls } = readClientFile(cluster.clientFile!)
    clients.push(await connect({ bootstrap, tls: { ca: tls!.ca! }, user, password: PASSWORD }))
    return clients.at(-1)!
  }

  async function readAll(client: Weir, topic: string): Promise<string> {
    const parts = []
    for await (const { headers, value } of client.consumer({ topics: [topic], from: 'start', until: 'end' }))
      parts.push(value, ...headers.map((header) => header.value))
    return parts.map((part) => Buffer.from(part ?? '').toString()).join(' ')
  }

  async function rejectOne(queue: TestQueue): Promise<void> {
    await using producer = weir.producer()
    await producer.send({ topic: queue.topic, value: 'secret value', headers: [{ key: 'h', value: 'secret header' }] })
    await queue.work(1, (_id, job) => job.reject('secret error'))
    await queue.reaches({ deadPending: 0 })
  }

  it('withholds records from a user who names the topic before the group exists', async () => {
    const queue = new TestQueue(weir, 'payroll', 'secret-salaries')
    for (const name of [queue.topic, queue.deadLetterTopic]) await weir.admin.createTopic({ name, partitions: 1 })
    const bob = await connectUser('bob', 'ALTER_CONFIGS GROUP payroll', 'ALL TOPIC dlq.payroll')
    const set = { 'errors.deadletterqueue.topic.name': queue.deadLetterTopic }
    await bob.admin.alterConfigs({ scope: 'group', name: queue.group }, { set })
    await rejectOne(queue)
    expect(await readAll(bob, queue.deadLetterTopic))
      .to.contain('payroll')
      .and.not.contain('secret')
    // The job is not lost, even without its record and that letter.
    for (const topic of [queue.topic, queue.deadLetterTopic]) await weir.admin.trimPartition({ topic, partition: 0 }, 1)
    await weir.admin.redriveQueue(queue.group)
    const values: string[] = []
    await queue.work(1, (_id, { value }) => values.push(Buffer.from(value!).toString()))
    expect(values).to.deep.equal(['secret value'])
  })

  it('shows lost jobs only to a user who may describe both their topic and their queue', async () => {
    const topic = 'hidden-topic'
    const group = 'hidden-queue'
    await weir.admin.createTopic({ name: topic, partitions: 1 })
    await using producer = weir.producer()
    await producer.send({ topic, value: 'v' })
    await weir.admin.resetQueue(group, 'start', { partitions: [{ topic }], execute: true })
    await weir.admin.trimPartition({ topic, partition: 0 }, 1)
    await until(async () => {
      await weir.admin.describeQueue(group)
      return (await weir.admin.listJobLosses({ group })).total === 1 ? undefined : 'no loss'
    })
    const grants = [`DESCRIBE TOPIC ${topic}`, `DESCRIBE GROUP ${group}`]
    for (const [index, own] of [grants.slice(0, 1), grants.slice(1), grants].entries()) {
      const { admin } = await connectUser(`viewer${index}`, 'DESCRIBE CLUSTER kafka-cluster', ...own)
      for (const seen of [await admin.listJobLosses(), await admin.describeCluster()])
        expect(JSON.stringify(seen).includes('hidden'), own.join()).to.equal(own === grants)
      expect(await failureOf(admin.acknowledgeJobLosses({ group }))).to.have.property(
        'name',
        'CLUSTER_AUTHORIZATION_FAILED'
      )
    }
  })

  it('copies records only while every reader of the topic may read the source', async () => {
    const queue = await new TestQueue(weir, 'audited').create()
    // These are also the permissions of a user who has named the topic, and has since lost the right to do so.
    const auditor = await connectUser('auditor', 'READ TOPIC dlq.audited')
    await rejectOne(queue)
    expect(await readAll(auditor, queue.deadLetterTopic)).to.not.contain('secret')
    await weir.admin.addAcls([
      { principal: 'User:auditor', operation: 'READ', resourceType: 'TOPIC', resourceName: queue.topic }
    ])
    await rejectOne(queue)
    expect(await readAll(auditor, queue.deadLetterTopic)).to.contain('secret value')
  })

  it('keeps and redrives jobs with the permissions of a worker, in a topic that no ACL opens', async () => {
    const worker = await connectUser('worker', 'READ GROUP plain', 'READ TOPIC plain-jobs')
    const queue = new TestQueue(worker, 'plain')
    await weir.admin.createTopic({ name: queue.topic, partitions: 1 })
    await rejectOne(queue)
    expect(await worker.admin.redriveQueue(queue.group)).to.include({ redriven: 1 })
    const reader = await connectUser('reader', 'ALL TOPIC *')
    expect(await failureOf(readAll(reader, '__weir_dead_jobs'))).to.include({ name: 'TOPIC_AUTHORIZATION_FAILED' })
  })
})
