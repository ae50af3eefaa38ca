// Restores a cluster with schemas from a bucket.

import { pathToFileURL } from 'node:url'

import { expect } from 'chai'

import type { Weir } from '../../../../src/client/types.ts'
import { startCluster } from '../../../../src/testing/cluster.ts'
import { untilBackedUp } from '../../../support/restore-point.ts'
import { scratch } from '../../../support/scratch.ts'
import { avro, contentsOf, errorCodeOf, fillRegistry } from './sample-registry.ts'

/** Resolves with a point that has everything that is committed. */
async function backUp({ admin }: Weir) {
  await untilBackedUp(admin)
  return { atMs: Date.now() }
}

describe('restoring schemas from a bucket @slow', function () {
  const newDir = scratch('schema-restore')
  this.timeout(180_000)
  const opened: { close(): unknown }[] = []
  afterEach(async () => {
    for (const one of opened.splice(0).toReversed()) await one.close()
  })

  async function start() {
    const bucket = pathToFileURL(newDir()).href
    const cluster = await startCluster({
      controllers: 1,
      brokers: 1,
      bucket,
      brokerConfig: { 'remote.upload.interval.ms': '200' }
    })
    opened.push(cluster)
    return { bucket, weir: await cluster.connect() }
  }

  it('brings back all schemas with any topic, and reissues no id, even after a second restore', async () => {
    const first = await start()
    for (const name of ['orders', 'other']) await first.weir.admin.createTopic({ name, partitions: 1 })
    await fillRegistry(first.weir.schemas)
    const expected = await contentsOf(first.weir.schemas)
    let old = first
    let point = await backUp(old.weir)
    let lost = await old.weir.schemas.register('lost', avro('Lost'))
    for (const name of ['Second', 'Third']) {
      const next = await start()
      const { admin, schemas } = next.weir
      await admin.restoreCluster({ from: old.bucket, topics: ['orders'], ...point })
      await admin.waitForRestore()
      expect(await contentsOf(schemas)).to.deep.equal(expected)
      point = await backUp(next.weir)
      const added = await schemas.register('lost', avro(name))
      expect(added.id).to.be.above(lost.id)
      expect(await schemas.getSchema(lost.id).catch(errorCodeOf)).to.equal(40403)
      lost = added
      old = next
    }

    const { weir: used } = await start()
    await used.schemas.register('own', avro('Own'))
    expect(await used.admin.restoreCluster({ from: first.bucket }).catch(String)).to.include('its schema registry')
  })
})
