// Finds the segment files that the broker will quarantine on its next start, so that the offline tools skip them.

import { readdirSync, readFileSync, statSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'

import { baseOffset, lastOffset, partitionLeaderEpoch } from '../../lib/records/batch.ts'
import {
  INDEX_SUFFIX,
  LOG_SUFFIX,
  offsetFileName,
  offsetsOfFiles,
  parseEpochJournalName,
  partitionNameOf
} from '../../lib/storage/file-names.ts'
import { leftoverSegments, pendingReplacements } from '../../lib/storage/leftover-files.ts'
import { decodeEpochEntries, decodeSegmentList, validEpochEntries } from '../../lib/storage/log-layout.ts'
import { batchesOfFile, salvageBatches } from './log-files.ts'
import type { JournalView } from './log-journal.ts'
import type { StoredState } from './log-stored-state.ts'

/** `names` lists the partition directory `dir`. Errors from node:fs are propagated. */
export function findLeftovers(
  dir: string,
  names: readonly string[],
  state: StoredState,
  journal: JournalView
): readonly string[] {
  const {
    layout,
    logStartOffset = 0,
    recoveryPoint = 0
  } = state.records.get(partitionNameOf(basename(resolve(dir)))) ?? {}
  const segments = decodeSegmentList(layout)
  if (segments === undefined) return []
  const listing = {
    segments,
    completeBefore: state.isClean ? Infinity : recoveryPoint,
    localStartOffset: logStartOffset
  }
  const committed = pendingReplacements(names, listing).filter(({ endOffset, file, sizeBytes }) => {
    const path = join(dir, file)
    return statSync(path).size === sizeBytes && (!file.endsWith(LOG_SUFFIX) || endOffsetOf(path) === endOffset)
  })
  const unlisted = leftoverSegments(names, listing, committed)
  const rest = names.filter((name) => !unlisted.includes(name))
  return [...unlisted, ...truncatedSegments(dir, rest, journal, segments.at(-1)?.baseOffset ?? 0, recoveryPoint)]
}

/**
 * Returns the segments after `lastListed` that a truncation had removed. Those that may instead follow a corrupt or
 * missing file are not among them, so that the tools report the gap.
 */
function truncatedSegments(
  dir: string,
  names: readonly string[],
  journal: JournalView,
  lastListed: number,
  recoveryPoint: number
): string[] {
  const [first, ...later] = offsetsOfFiles(names, LOG_SUFFIX).filter((base) => base >= lastListed)
  if (first !== lastListed || later.length === 0) return []
  const leftovers: string[] = []
  const epochs = journaledEpochs(resolve(dir)).filter(
    ({ startOffset }) => startOffset >= recoveryPoint || startOffset < 0
  )
  let previous = surveySegment(dir, first, journal)
  for (const base of later) {
    const { endOffset, epoch, isRegular } = previous
    const segment = surveySegment(dir, base, journal)
    // A truncation lowers the recovery point to the log end, and a lost file leaves its index behind.
    const wasLogEnd =
      endOffset === recoveryPoint && (epoch < 0 || !names.includes(offsetFileName(endOffset, INDEX_SUFFIX)))
    const isEmpty = segment.endOffset === base && segment.isRegular
    const isRemoved = (isRegular && (base < endOffset || wasLogEnd)) || (isEmpty && leftovers.length > 0)
    const expectedEpoch = epochs.findLast(({ startOffset }) => startOffset <= base)?.epoch ?? -1
    const isSuperseded = segment.epoch >= 0 && segment.epoch < Math.max(epoch, expectedEpoch)
    if (isSuperseded || (base !== endOffset && isRemoved)) leftovers.push(offsetFileName(base, LOG_SUFFIX))
    else previous = segment
  }
  return leftovers
}

/** Returns the log's entries in the epoch journal. Each supersedes the earlier ones from its offset onward. */
function journaledEpochs(dir: string) {
  const entries = readdirSync(dirname(dir)).flatMap((file) => {
    const number = parseEpochJournalName(file)
    if (number === undefined) return []
    return Array.from(decodeEpochEntries(readFileSync(join(dirname(dir), file))), (entry) => ({ number, ...entry }))
  })
  return validEpochEntries(entries.sort((a, b) => a.number - b.number)).filter(
    ({ name }) => name === partitionNameOf(basename(dir))
  )
}

/** Returns the end and the last leader epoch of the valid batches. A regular segment has no corruption and no gap. */
function surveySegment(dir: string, base: number, journal: JournalView) {
  const path = join(dir, offsetFileName(base, LOG_SUFFIX))
  const found = { endOffset: base, epoch: -1, isRegular: true }
  for (const batch of salvageBatches(path, journal.patchesOf(path))) {
    found.isRegular &&= 'bytes' in batch && baseOffset(batch.bytes, batch.at) === found.endOffset
    if (!('bytes' in batch)) continue
    found.endOffset = lastOffset(batch.bytes, batch.at) + 1
    found.epoch = partitionLeaderEpoch(batch.bytes, batch.at)
  }
  return found
}

function endOffsetOf(path: string): number {
  let end = -1
  for (const { at, bytes } of batchesOfFile(path)) end = lastOffset(bytes, at) + 1
  return end
}
