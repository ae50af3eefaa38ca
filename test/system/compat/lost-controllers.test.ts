// Tests that brokers do not modify data written by earlier releases after all controllers restart with empty disks.

import { expect } from 'chai'
import { execFileSync } from 'node:child_process'
import { copyFileSync, mkdirSync, readdirSync, renameSync } from 'node:fs'

import { startCluster } from '../../../src/testing/cluster.ts'
import { contentsOf } from '../../support/directory-contents.ts'
import { until } from '../../support/ledger.ts'
import { repoPath } from '../../support/paths.ts'
import { scratch } from '../../support/scratch.ts'

const SAMPLES = 'test/fixtures/compat'

describe('data stored by earlier releases, after the loss of all controllers', () => {
  const newDir = scratch('lost-controllers')

  for (const version of readdirSync(repoPath(SAMPLES))) {
    it(`format ${version} is rejected and left unchanged`, async () => {
      const sample = newDir()
      const directory = newDir()
      execFileSync('tar', ['-xzf', repoPath(SAMPLES, version, 'data.tar.gz'), '-C', sample])
      // Copy a broker's meta.properties, so that the new cluster gets the same cluster id as the archived data.
      mkdirSync(`${directory}/identity`)
      copyFileSync(`${sample}/broker-1/meta.properties`, `${directory}/identity/meta.properties`)
      const cluster = await startCluster({ directory })
      try {
        for (const node of cluster.brokers) {
          await node.stop()
          renameSync(node.directory, `${node.directory}-new`)
          renameSync(`${sample}/broker-${node.id}`, node.directory)
          const contents = () => ({ ...contentsOf(node.directory), '.lock': '', '.reserve': '' })
          const before = contents()
          await node.start()
          await until(async () =>
            node.detail.includes('have no record of its data directory') ? undefined : node.detail
          )
          expect(contents()).to.deep.equal(before)
        }
      } finally {
        await cluster.close()
      }
    })
  }
})
