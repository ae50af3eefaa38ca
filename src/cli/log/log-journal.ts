// Reads the journal of a crashed or running broker without modifying it, so that the offline tools can show each segment
// as it will be after a replay.

import { closeSync, openSync, readSync, fstatSync } from 'node:fs'
import { join, resolve } from 'node:path'

import { unlessMissing } from '../../lib/os/disk-error.ts'
import { JOURNAL_FILES, JOURNAL_STATE_FILES, LOG_SUFFIX, offsetFileName } from '../../lib/storage/file-names.ts'
import {
  decodeJournalState,
  FRAME_HEADER_BYTES,
  newestJournalState,
  type JournalState
} from '../../lib/storage/journal-format.ts'
import { scanFrames, type FrameHandler } from '../../lib/storage/journal-scan.ts'
import type { SegmentPatch } from './log-files.ts'
import { partitionDirFinder, readDuplicated } from './log-stored-state.ts'

export interface JournalView {
  readonly exists: boolean
  /** Describes the corruption of the journal, if there is any. */
  readonly problem: string | undefined
  /** Returns the live entries whose bytes the segment file at `path` lacks. */
  patchesOf(path: string): readonly SegmentPatch[]
}

export const NO_JOURNAL: JournalView = { exists: false, problem: undefined, patchesOf: () => [] }

export function patchNotice(patches: readonly SegmentPatch[]): string {
  const bytes = patches.reduce((sum, patch) => sum + patch.bytes.length, 0)
  return `${bytes} bytes were read from the journal, because the broker has not yet written them to this file`
}

/** Errors from node:fs are propagated. */
export async function readJournal(dataDir: string): Promise<JournalView> {
  const first = await readOnce(dataDir)
  if (first.problem === undefined) return first
  // A running broker may have written frames behind the scan. Corruption, in contrast, stays in the same place.
  const second = await readOnce(dataDir)
  return second.problem === first.problem ? second : { ...second, problem: undefined }
}

async function readOnce(dataDir: string): Promise<JournalView> {
  const { problems, valid } = readDuplicated(dataDir, JOURNAL_STATE_FILES, decodeJournalState)
  const heads = JOURNAL_FILES.map((name) => readHead(join(dataDir, name)))
  const state = newestJournalState(valid, heads)
  if (state === undefined) {
    return problems[0] === undefined ? NO_JOURNAL : { ...NO_JOURNAL, exists: true, problem: lossText(problems[0]) }
  }
  const dirOf = partitionDirFinder(dataDir)
  const patches = new Map<string, SegmentPatch[]>()
  let nextSequence = state.firstSequence
  let problem: string | undefined
  const readFrame: FrameHandler = (sequence, entries) => {
    if (sequence !== nextSequence) problem ??= lossText(`frame ${nextSequence} is invalid`)
    nextSequence = sequence + 1
    for (const { baseOffset, bytes, name, position } of entries) {
      const path = resolve(dirOf(name), offsetFileName(baseOffset, LOG_SUFFIX))
      if (sequence < (state.fences.get(name) ?? 0) || !lacks(path, { bytes, position })) continue
      if (!patches.has(path)) patches.set(path, [])
      patches.get(path)!.push({ position, bytes: Uint8Array.from(bytes) })
    }
  }
  for (const index of [state.firstFile, 1 - state.firstFile]) {
    await readFrames(join(dataDir, JOURNAL_FILES[index]!), state, readFrame)
  }
  return { exists: true, problem, patchesOf: (path) => patches.get(resolve(path)) ?? [] }
}

function lossText(reason: string): string {
  return `the broker's journal is corrupt, so flushed records may be missing (${reason})`
}

function readHead(path: string): Uint8Array {
  const head = new Uint8Array(FRAME_HEADER_BYTES)
  const file = unlessMissing(() => openSync(path, 'r'))
  if (file === undefined) return head
  try {
    readSync(file, head, 0, head.length, 0)
    return head
  } finally {
    closeSync(file)
  }
}

async function readFrames(path: string, state: JournalState, each: FrameHandler): Promise<void> {
  const file = unlessMissing(() => openSync(path, 'r'))
  if (file === undefined) return
  try {
    const read = (into: Uint8Array, position: number) => Promise.resolve(readSync(file, into, 0, into.length, position))
    await scanFrames({ size: () => fstatSync(file).size, read }, state, each)
  } finally {
    closeSync(file)
  }
}

/** Returns false for a missing file, which a replay skips as well. */
function lacks(path: string, { bytes, position }: SegmentPatch): boolean {
  const file = unlessMissing(() => openSync(path, 'r'))
  if (file === undefined) return false
  try {
    const found = Buffer.allocUnsafe(bytes.length)
    return readSync(file, found, 0, found.length, position) < found.length || !found.equals(bytes)
  } finally {
    closeSync(file)
  }
}
