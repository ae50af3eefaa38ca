// Runs the code blocks of docs/migration.md, with a second Weir cluster as the source.

import { expect } from 'chai'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'

import { allCommands } from '../../../src/cli/command-list.ts'
import { connect } from '../../../src/client/index.ts'
import type { Diagnosis, Weir } from '../../../src/client/types.ts'
import { startCluster } from '../../../src/testing/cluster.ts'
import { until } from '../../support/ledger.ts'
import { scratch } from '../../support/scratch.ts'
import { run } from '../../unit/src/cli/fake-process.ts'
import { commandsUnder } from './procedure.ts'

const PAGE = 'docs/migration.md'
const TOPICS = ['orders', 'payments', 'tmp-1'].map((name) => ({ name, partitions: 1 }))

describe('the manual: the migration guide', function () {
  this.timeout(180_000)
  const newDir = scratch('migration-guide')
  let source: Awaited<ReturnType<typeof startCluster>>
  let target: typeof source
  let old: Weir
  let here: Weir
  let replacements: Record<string, string>

  async function weir(command: string, expectedCode = 0): Promise<string> {
    const args = command.split(/\s+/).map((word) => replacements[word] ?? word.replaceAll("'", ''))
    const { code, err, out } = await run(await allCommands(), [...args.slice(1), '--timeout', '60s'], {
      io: { connect: (options) => connect({ ...options, bootstrap: target.bootstrap }) }
    })
    expect(code, `${command}: ${out}${err}`).to.equal(expectedCode)
    return out + err
  }

  async function follow(heading: string): Promise<string> {
    let output = ''
    for (const command of commandsUnder(PAGE, heading)) output += await weir(command)
    return output
  }

  const codesOf = ({ findings }: Diagnosis) => findings.map(({ code }) => code)
  const nextOffset = async () => (await here.producer().send({ topic: 'orders', value: 'new' })).offset

  beforeEach(async () => {
    source = await startCluster({ controllers: 1, brokers: 1, topics: TOPICS })
    target = await startCluster({ controllers: 1, brokers: 1 })
    old = await source.connect()
    here = await target.connect()
    const producer = old.producer()
    for (const value of ['a', 'b', 'c']) await producer.send({ topic: 'orders', value })
    await old.admin.trimPartition({ topic: 'orders', partition: 0 }, 1)
    const file = join(newDir(), 'client.properties')
    const from = source.kafkaBootstrap.join()
    writeFileSync(file, `bootstrap.servers=${from}\n`)
    replacements = { 'client.properties': file, 'weir-1:9092': from, 'http://registry-1:8081': source.schemaRegistry }
  })

  afterEach(async () => {
    await target.close()
    await source.close()
  })

  it('moves topics with their offsets', async () => {
    expect(await follow('Preparing')).to.contain('would select 3 topics')
    expect(await here.admin.listMirrors()).to.deep.equal([])
    expect(await follow('Copying')).to.contain('\nidentical: 2 equal records in 2 partitions')
    expect(codesOf(await here.admin.explain({ topic: 'orders' }))).to.include('topic-mirrored')
    const { id } = await old.schemas.register('orders-value', { schema: '"string"' })
    await follow('Schemas')
    expect(await weir('weir mirror status old --wait')).to.contain('(1 version copied)')
    await follow('Cutting over')
    expect(await here.schemas.getSchema(id)).to.include({ schema: '"string"' })
    expect(await nextOffset()).to.equal(3)
    expect(codesOf(await here.admin.explain({ topic: 'orders' }))).not.to.include('topic-mirrored')
  })

  it('reports a clash, a pause and a gap, and fails over after their remedies', async () => {
    const [create, failOver] = commandsUnder(PAGE, 'A standby cluster')
    replacements['old'] = 'primary'
    await here.admin.createTopic({ name: 'payments' })
    await weir(`${create} --dry-run`, 4)
    await weir(create!)
    expect(await weir('weir mirror status old --wait', 4)).to.contain('blocked (clash)')
    expect(await weir('weir mirror promote old --yes', 1)).to.contain('was not promoted: topic payments')
    await weir('weir mirror update old --exclude-topic payments')
    await weir('weir mirror status old --wait')

    await weir('weir mirror pause old')
    expect(codesOf(await here.admin.doctor())).to.include('mirror-paused')
    await old.producer().send({ topic: 'orders', value: 'never copied' })
    await old.admin.trimPartition({ topic: 'orders', partition: 0 }, 4)
    await weir('weir mirror resume old')
    await until(
      async () => ((await here.admin.listMirrors())[0]!.stoppedTopics === 1 ? undefined : 'not stopped'),
      60_000
    )
    expect(await follow('If a mirror stops'))
      .to.contain('stopped (gap)')
      .and.to.contain('[mirror-stopped]')
    expect(await weir('weir cluster health')).to.contain('1 mirrored topic is no longer copied')
    await weir('weir mirror resume old --topic orders --accept-gap --yes')
    await weir('weir mirror status old --wait')

    await source.broker(1).kill()
    expect(await weir(failOver!)).to.match(/^warning: topic orders: .* missing/m)
    expect(await nextOffset()).to.equal(4)
  })
})
