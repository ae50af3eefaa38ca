// Implements `weir log export`, which salvages the records of a quarantine entry or a partition directory.
//
// The outcome of a transaction is taken from its marker, because a transaction index cannot be trusted next to corrupt
// segments. The segments are therefore read twice.

import { readdirSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'

import { WeirError } from '../../lib/base/error-code.ts'
import { baseOffset, isControl, isTransactional, lastOffset, producerId, recordCount } from '../../lib/records/batch.ts'
import { markerAt, recordsOf } from '../../lib/records/record.ts'
import { LOG_SUFFIX, parseOffsetFileName, parsePartitionDir } from '../../lib/storage/file-names.ts'
import { parseEntryName } from '../../lib/storage/quarantine-format.ts'
import { UsageError } from '../parse.ts'
import { bytesToJson } from '../records/record-json.ts'
import { salvageBatches, type ScannedBatch } from './log-files.ts'
import type { JournalView } from './log-journal.ts'
import { findLeftovers } from './log-leftovers.ts'
import { readManifest } from './log-quarantine.ts'
import { readStoredState } from './log-stored-state.ts'

export interface ExportOptions {
  /** If true, the records of transactions whose outcome is unknown are exported too. */
  readonly unresolved: boolean
  readonly journal: JournalView
  readonly note: (text: string) => void
}

type Outcome = 'COMMIT' | 'ABORT' | undefined

/** Yields one line for `weir produce --jsonl` for each record. Errors from node:fs are propagated. */
export function* exportRecords(dir: string, { journal, note, unresolved }: ExportOptions): Generator<string, void> {
  const name = basename(resolve(dir))
  const manifest = readManifest(dir)
  const { topic, partition } = manifest ?? parsePartitionDir(parseEntryName(name)?.source ?? name) ?? {}
  const segments = listSegments(dir, journal, note)
  const outcomes = transactionOutcomes(batchesOfDir(dir, segments, journal))
  const counts = { exported: 0, aborted: 0, unresolved: 0 }
  let transactional = 0
  for (const found of batchesOfDir(dir, segments, journal)) {
    if (typeof found === 'string') {
      note(`warning: ${found}`)
      continue
    }
    const { at, bytes } = found
    if (isControl(bytes, at)) continue
    const outcome = isTransactional(bytes, at) ? outcomes[transactional++] : 'COMMIT'
    if (outcome !== 'COMMIT') counts[outcome === 'ABORT' ? 'aborted' : 'unresolved'] += recordCount(bytes, at)
    if (outcome === 'ABORT' || (outcome === undefined && !unresolved)) continue
    try {
      for (const { offset, timestamp, key, value, headers } of recordsOf(bytes, at)) {
        counts.exported++
        yield JSON.stringify({
          topic,
          partition,
          offset,
          timestamp: timestamp < 0 ? null : timestamp,
          key: bytesToJson(key),
          value: bytesToJson(value),
          headers: headers.map((header) => ({ key: header.key, value: bytesToJson(header.value) }))
        })
      }
    } catch (error) {
      if (!(error instanceof WeirError)) throw error
      note(`warning: skipped the rest of the batch at offset ${baseOffset(bytes, at)}: ${error.message}`)
    }
  }
  note(`records exported: ${counts.exported}`)
  if (counts.aborted > 0) note(`records of aborted transactions: ${counts.aborted} (skipped)`)
  if (counts.unresolved === 0) return
  const treatment = unresolved ? 'exported' : 'skipped; add --unresolved to export them'
  note(`records of transactions with an unknown outcome: ${counts.unresolved} (${treatment})`)
}

/** Returns the outcome of each transactional data batch, in order. */
function transactionOutcomes(batches: Iterable<ScannedBatch | string>): readonly Outcome[] {
  const outcomes: Outcome[] = []
  /** The indexes in `outcomes` of each producer's batches since its last marker. */
  const open = new Map<number, number[]>()
  for (const found of batches) {
    if (typeof found === 'string') {
      // The lost bytes may have held an abort marker, so a later commit marker proves nothing.
      open.clear()
      continue
    }
    const { at, bytes } = found
    const producer = producerId(bytes, at)
    if (isControl(bytes, at)) {
      const outcome = markerAt(bytes, at)?.type
      for (const index of open.get(producer) ?? []) outcomes[index] = outcome
      open.delete(producer)
    } else if (isTransactional(bytes, at)) {
      if (!open.has(producer)) open.set(producer, [])
      open.get(producer)!.push(outcomes.push(undefined) - 1)
    }
  }
  return outcomes
}

function listSegments(dir: string, journal: JournalView, note: ExportOptions['note']): readonly string[] {
  const all = readdirSync(dir)
  const names = all.filter((name) => parseOffsetFileName(name)?.suffix === LOG_SUFFIX)
  if (names.length === 0) {
    throw new UsageError(`no log segments found in ${dir}`, 'pass a directory that `weir log quarantine` lists')
  }
  try {
    const leftovers = findLeftovers(dir, all, readStoredState(dirname(resolve(dir))), journal).filter((name) =>
      names.includes(name)
    )
    for (const name of leftovers)
      note(`warning: skipped ${name}, which the log had removed; move it elsewhere to export it`)
    return names.filter((name) => !leftovers.includes(name)).sort()
  } catch (error) {
    if ((error as NodeJS.ErrnoException).errno === undefined) throw error
    note(`warning: exporting all segments, including any that the log had removed: ${(error as Error).message}`)
    return names.sort()
  }
}

/** Yields the valid batches of the segments `names`, and a description wherever data is corrupt or missing. */
function* batchesOfDir(
  dir: string,
  names: readonly string[],
  journal: JournalView
): Generator<ScannedBatch | string, void> {
  let end = Infinity
  for (const name of names) {
    const path = join(dir, name)
    const base = parseOffsetFileName(name)!.offset
    if (base > end) yield `offsets ${end} to ${base - 1} are missing`
    for (const found of salvageBatches(path, journal.patchesOf(path))) {
      if ('bytes' in found) {
        end = lastOffset(found.bytes, found.at) + 1
        yield found
      } else yield `${name}: skipped ${found.size} corrupt bytes at position ${found.position}`
    }
  }
}
