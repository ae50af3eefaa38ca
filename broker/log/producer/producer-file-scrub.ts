// Checks the transaction indexes and producer snapshots of an open log, and repairs them from memory. A clean restart
// never reads these files, so their damage would otherwise accumulate until a crash.

import { readBytesOrEmpty } from '../../../src/lib/storage/unreadable-file.ts'
import type { LogCore } from '../log-core.ts'
import { isValidSnapshot, listSnapshots, snapshotPath } from './producer-snapshots.ts'
import { duplicateStartSnapshot } from './start-snapshot.ts'

/** The log's lock is held for one file at a time, because flushes wait for it. An I/O error takes the log offline. */
export async function scrubProducerFiles(core: LogCore): Promise<void> {
  const { deps, producers, segments } = core
  if (!producers.isComplete) return
  for (const segment of producers.aborted.isEmpty ? [] : [...segments.all]) {
    await core.runExclusive(async () => {
      const { baseOffset, nextOffset } = segment
      const end = Math.min(nextOffset, producers.snapshotOffset)
      if (!segments.all.includes(segment)) return
      const path = await producers.aborted.repair(deps, baseOffset, Math.max(baseOffset, core.localStartOffset), end)
      if (path !== undefined) deps.logger.warn('rewriting a missing or corrupt file', { path })
    })
  }
  let offsets: readonly number[] = []
  await core.runExclusive(async () => {
    await duplicateStartSnapshot(core, segments.all[0]!.baseOffset)
    offsets = await listSnapshots(deps)
  })
  for (const offset of new Set([...offsets, producers.snapshotOffset])) {
    if (offset > 0) await core.runExclusive(() => scrubSnapshot(core, offset))
  }
}

async function scrubSnapshot(core: LogCore, offset: number): Promise<void> {
  const { deps, producers } = core
  const path = snapshotPath(deps, offset)
  const bytes = await readBytesOrEmpty(deps.disk, path)
  const isNewest = offset === producers.snapshotOffset
  if (bytes === undefined && !isNewest) return
  if (isValidSnapshot(producers, offset, bytes)) return
  deps.logger.warn('discarding a missing or corrupt producer snapshot', { path })
  await deps.disk.remove(path)
  if (!isNewest) return
  producers.snapshotOffset = (await listSnapshots(deps)).at(-1) ?? 0
  producers.snapshotChecksum = -1
  await core.flushWithProducers()
  deps.onChange()
}
