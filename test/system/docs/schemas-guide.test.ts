// Runs every command of docs/schemas.md. A second cluster serves as the external registry.

import { expect } from 'chai'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'

import { startCluster } from '../../../src/testing/cluster.ts'
import { testGuide, type Step } from './guide.ts'
import type { OperatedCluster } from './operated-cluster.ts'
import { read } from './pages.ts'
import { blocksUnder } from './procedure.ts'

const PAGE = 'docs/schemas.md'
const EXAMPLE_URL = 'https://registry.example.com'
const SECTIONS = [
  'Registering a schema',
  'References',
  'Producing',
  'Consuming',
  'Changing a schema',
  'Deleting',
  'Using an external registry',
  'Importing a registry'
]

function exampleUnder(heading: string): string {
  return blocksUnder(PAGE, heading, 'json')[0]!
}

async function useExternalRegistry(cluster: OperatedCluster, step: Step): Promise<void> {
  await using source = await startCluster({ controllers: 1, brokers: 1 })
  const { schemas } = await source.connect()
  await schemas.setMode('IMPORT')
  await schemas.register('legacy-value', { schema: '"string"' }, { id: 700, version: 3 })
  // The first connection starts the REST process, which on a busy machine can outlast a command's timeout.
  expect(await (await fetch(`${source.schemaRegistry}/subjects`)).json()).to.deep.equal(['legacy-value'])
  const replace = { [EXAMPLE_URL]: source.schemaRegistry }
  expect(await step(/list --registry/, { replace })).to.equal('SUBJECT\nlegacy-value\n')
  const clientFile = exampleUnder('Using an external registry')
    .replace(EXAMPLE_URL, source.schemaRegistry)
    .replace('broker-1:7201', cluster.broker(1).grpc)
  writeFileSync(join(cluster.dir, 'client.json'), clientFile)
  expect(await cluster.succeed('weir schema list --client client.json')).to.equal('SUBJECT\nlegacy-value\n')
  expect(await step(/import.*dry-run/, { replace })).to.include('would import 1 version')
  expect(await step(/import --from \S+$/, { replace })).to.include('imported 1 version')
  expect(await cluster.use((weir) => weir.schemas.getVersion('legacy-value'))).to.include({ id: 700, version: 3 })
  await schemas.register('clash-value', { schema: '"int"' }, { id: 1, version: 1 })
  const { code, out } = await cluster.shell(`weir schema import --from ${source.schemaRegistry}`)
  expect(code).to.equal(4)
  expect(out).to.match(/problem: .*clash-value/)
}

describe('the manual: the schemas guide', function () {
  this.timeout(300_000)
  const procedure = testGuide(PAGE, ['Schemas', 'Enabling the registry'])

  procedure(SECTIONS, { controllers: 1, brokers: 1, schemaRegistry: true }, async (cluster, step) => {
    const order = exampleUnder('Registering a schema')
    writeFileSync(join(cluster.dir, 'order.avsc'), order)
    writeFileSync(join(cluster.dir, 'refund.avsc'), exampleUnder('References'))
    expect(await step(/register orders/)).to.include('version 1 of orders-value, with id 1')
    expect(await step(/list$/)).to.equal('SUBJECT\norders-value\n')
    expect(await step(/list orders/)).to.match(/1 +1 +AVRO/)
    for (const get of [/get orders/, /get --id/]) expect(JSON.parse(await step(get))).to.deep.equal(JSON.parse(order))
    for (const command of [/register refunds/, /create orders$/, /^echo/, /^printf/, /create orders-copy/])
      await step(command)
    expect(read(PAGE)).to.include(`This prints \`${(await step(/--where/)).trim()}\``)
    expect(await step(/produce orders-copy/)).to.include('2 records')
    expect(await step(/check/)).to.include('is compatible')
    expect(await step(/--compatibility/)).to.match(/FULL_TRANSITIVE +subject/)
    expect(await step(/--mode/)).to.match(/READONLY +subject/)
    expect(await step(/--reset/)).to.not.include('subject')
    expect(await step(/delete.* 1$/, { confirms: true })).to.include('soft-deleted')
    expect(await step(/--permanent/, { confirms: true })).to.include('permanently deleted')
    await useExternalRegistry(cluster, step)
  })
})
