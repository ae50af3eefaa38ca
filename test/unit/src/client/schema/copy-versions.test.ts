// Tests the comparison of large registries.

import { Readable } from 'node:stream'

import { expect } from 'chai'

import { CopyRun } from '../../../../../src/client/schema/import/copy-run.ts'
import { copyVersions } from '../../../../../src/client/schema/import/copy-versions.ts'
import { RegistryFixture } from '../../../broker/features/schema/registry-fixture.ts'

describe('comparing two equal registries', () => {
  it('pauses after every 1,000 versions', async () => {
    const common = { version: 1, type: 'AVRO', schema: '"int"', references: [] }
    const versions = Array.from({ length: 2_001 }, (_, id) => ({ ...common, id, subject: `s${id}` }))
    const registry = { ...new RegistryFixture().admin, scanSchemas: () => Readable.from(versions) }
    const pausedAt = new Set<number>()
    const pause = (): Promise<void> => {
      pausedAt.add(run.result.unchanged)
      return Promise.resolve()
    }
    const run = new CopyRun({ source: registry, target: registry, isReplica: true, pause })
    await copyVersions(run)
    expect([...pausedAt]).to.deep.equal([0, 1_000, 2_000])
  })
})
