// Tests the assertions that precede every deletion from a bucket.

import { expect } from 'chai'

import type { WritableArchive } from '../../../../../broker/features/bucket/archives.ts'
import { deleteExpired, deletePurged } from '../../../../../broker/features/bucket/garbage.ts'
import { newBackupKey, newMarkerKey } from '../../../../../src/lib/archive/backup/keys.ts'
import { newTierKey } from '../../../../../src/lib/archive/keys.ts'
import { seededRandom } from '../../../../../src/lib/base/seeded-random.ts'
import { StateCluster } from '../../../controller/state/cluster.ts'

describe('a deletion from the bucket', () => {
  const random = seededRandom(1)
  const target = { archiveId: 'a', topicId: 'gone', partition: 0, sequence: 5, timeMs: 0, endTimeMs: 0 }
  const keys = [
    newTierKey(target, random, 0, 'node'),
    newBackupKey(target, random, 'pack'),
    newMarkerKey(target, random)
  ]
  const deleted: string[] = []
  const bucket = { delete: (some: readonly string[]) => Promise.resolve(void deleted.push(...some)) }
  const archive = { id: 'a', bucket } as unknown as WritableArchive

  it('spares other archives, later sequences and the identity', async () => {
    for (const key of keys) {
      expect(() => deleteExpired(archive, 4, [key])).to.throw('sequence of at most 4')
      expect(() => deleteExpired({ ...archive, id: 'b' }, 5, [key])).to.throw('must be in archive b')
    }
    expect(() => deleteExpired(archive, 5, [...keys, 'a/identity'])).to.throw('a/identity')
    await deleteExpired(archive, 5, keys)
    expect(deleted).to.deep.equal(keys)
  })

  it('removes a whole tier only after a purge', () => {
    const cluster = new StateCluster().brokers(1).topic([1])
    const purgedTiers = new Map(['gone', cluster.topicId()].map((id) => [id, 1]))
    const image = { ...cluster.image, remote: { ...cluster.image.remote, purgedTiers } }
    expect(() => deletePurged(archive, image, 'unknown', [])).to.throw('committed purge')
    expect(() => deletePurged(archive, image, cluster.topicId(), [])).to.throw('must keep its tier')
    expect(() => deletePurged(archive, image, 'gone', keys)).to.throw('must be under a/tier/gone/')
  })
})
