// Tests that a restore is told of every offset that a damaged point cannot supply.

import { expect } from 'chai'

import { readPieces, type SalvagedPoint } from '../../../../../broker/features/bucket/restore/point-reader.ts'
import type { PartitionBackup } from '../../../../../src/lib/archive/backup/partition-index.ts'
import type { ObjectSource } from '../../../../../src/lib/archive/object-ref.ts'
import { EMPTY_IMAGE, type MetadataImage } from '../../../../../src/lib/metadata/image.ts'
import { NO_TIER } from '../../../../../src/lib/metadata/remote.ts'
import { ObjectStoreError } from '../../../../../src/lib/ports.ts'

describe('reading a point whose tier ends before its chain', () => {
  it('reports the offsets between them', async () => {
    const root = { key: 'root', bytes: 1, crc: 0 }
    const heads = new Map([['t', new Map([[0, { ...NO_TIER, root, endOffset: 10 }]])]])
    const image: MetadataImage = { ...EMPTY_IMAGE, remote: { ...EMPTY_IMAGE.remote, heads } }
    const source = { get: () => Promise.resolve([{ level: 0, startOffset: 0, endOffset: 10 }]) } as ObjectSource
    const backup: Partial<PartitionBackup> = { topicId: 't', partition: 0, baseOffset: 20, endOffset: 20, extents: [] }
    const lostUntil: number[] = []
    for await (const piece of readPieces(source, { image } as SalvagedPoint, backup as PartitionBackup, 10))
      if (piece.content instanceof ObjectStoreError) lostUntil.push(piece.endOffset)
    expect(lostUntil).to.deep.equal([20])
  })
})
