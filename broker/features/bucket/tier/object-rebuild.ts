// Writes a damaged tier object again under its own key, which also repairs every restore point that needs it. The
// checksums in the manifest ensure that the key gets no other content.

import { encodeObject } from '../../../../src/lib/archive/envelope.ts'
import { archiveIdOf } from '../../../../src/lib/archive/keys.ts'
import { MANIFEST_NODE } from '../../../../src/lib/archive/manifest-node.ts'
import { damageCodeOf } from '../../../../src/lib/archive/object-checks.ts'
import { getObject, verifyBytes, type ObjectRef } from '../../../../src/lib/archive/object-ref.ts'
import { readSegmentIndex } from '../../../../src/lib/archive/segment-index.ts'
import { partsOf, readPart, type Part } from '../../../../src/lib/archive/segment-parts.ts'
import { noop } from '../../../../src/lib/base/async.ts'
import type { PartitionLog } from '../../../log/partition-log.ts'
import type { TierContext } from './tier-context.ts'

/** Resolves with true if the object at `key` is intact now. `owner` is the object itself, or the index of a part. */
export async function rebuildObject(
  context: TierContext,
  log: PartitionLog,
  owner: ObjectRef,
  key: string
): Promise<boolean> {
  const { archives, loadNode, logger, slots } = context
  const rebuild = async (check: Promise<unknown>, build: () => Promise<Uint8Array[] | undefined>) => {
    if (await unlessDamaged(check.then(() => true))) return true
    const archive = archives.writable
    if (archive?.id !== archiveIdOf(key)) return false
    const content = await unlessDamaged(build())
    if (content === undefined) return false
    await archives.verify(archive.id)
    await archive.bucket.put(key, content)
    logger.warn('uploaded a missing or corrupt tier object again', { key })
    return true
  }
  if (key === owner.key) {
    // A manifest node can be rebuilt if it is still cached. A segment index cannot, because it has producer state that
    // the log no longer has.
    return rebuild(getObject(archives, owner, noop), async () =>
      key.endsWith('.node') ? [verifyBytes(encodeObject(MANIFEST_NODE, await loadNode(owner)), owner)] : undefined
    )
  }
  const index = await unlessDamaged(readSegmentIndex(archives, owner))
  const part = index && partsOf(owner.key, index).find((one) => one.key === key)
  if (part === undefined) return false
  return slots.uploads.run(2 * part.bytes, () =>
    rebuild(readPart(archives, part), () => readBlocks(context, log, part))
  )
}

/** Replicas roll their segments independently, so the first blocks may be only in the bucket. */
async function readBlocks({ archives }: TierContext, log: PartitionLog, part: Part): Promise<Uint8Array[]> {
  const blocks: Uint8Array[] = []
  let offset = part.startOffset
  for (const block of part.blocks) {
    const verify = (bytes: Uint8Array) => verifyBytes(bytes, block)
    blocks.push(
      offset < log.localLogStartOffset
        ? await archives.get(part.key, verify, { position: block.position, length: block.bytes })
        : verify(await readLocal(log, offset, block.endOffset, block.bytes))
    )
    offset = block.endOffset
  }
  return blocks
}

/** The result is short if the log lacks a part of the range. */
async function readLocal(log: PartitionLog, from: number, endOffset: number, length: number): Promise<Uint8Array> {
  const copy = new Uint8Array(length)
  let at = 0
  let offset = from
  while (at < length && log.isOpen && offset >= log.localLogStartOffset && endOffset <= log.logEndOffset) {
    const request = { offset, endOffset, maxBytes: length - at, atLeastOneBatch: false, skipsCache: true }
    const { bytes, nextOffset } = await log.read({ ...request, onDownload: noop })
    if (bytes.length === 0) break
    copy.set(bytes, at)
    at += bytes.length
    offset = nextOffset
  }
  return copy.subarray(0, at)
}

/** Resolves with undefined if an object is missing or corrupt. */
export function unlessDamaged<T>(read: Promise<T>): Promise<T | undefined> {
  return read.catch((error: unknown) => {
    if (damageCodeOf(error) === undefined) throw error
    return undefined
  })
}
