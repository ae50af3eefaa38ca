// Implements `weir log dump`, which converts a data file into a sequence of JSON-serializable entries.

import { readFileSync } from 'node:fs'

import { recordsOf as recordsOfImage } from '../../lib/metadata/image.ts'
import { MetadataCodecError } from '../../lib/metadata/codec.ts'
import { withoutMirrorSecrets } from '../../lib/metadata/mirror-records.ts'
import { decodeSnapshot as decodeImage } from '../../lib/metadata/snapshot.ts'
import * as batch from '../../lib/records/batch.ts'
import { codecById } from '../../lib/records/compression.ts'
import { recordsOf } from '../../lib/records/record.ts'
import { WeirError } from '../../lib/base/error-code.ts'
import { decodeAborted } from '../../lib/storage/aborted-index.ts'
import { decodeJournalState } from '../../lib/storage/journal-format.ts'
import { decodeEpochEntries, decodeLayout, encodeEpochEntry } from '../../lib/storage/log-layout.ts'
import { decodeSnapshot } from '../../lib/storage/metadata-snapshot.ts'
import { parseProperties } from '../../lib/storage/properties.ts'
import { decodeReplicaState } from '../../lib/storage/replica-state.ts'
import {
  batchesOfFile,
  readEpochs,
  readGapIndex,
  readOffsetIndex,
  readOffsets,
  readProducers,
  readTimeIndex,
  type DecodedEntries,
  type FileKind,
  type ScannedBatch,
  type SegmentPatch
} from './log-files.ts'
import { bytesToJson } from '../records/record-json.ts'

/** One line of a dump. `kind` is the first property, and `problem` is present if the entry is corrupt. */
export type DumpEntry = Readonly<Record<string, unknown>> & { readonly kind: string }

/**
 * Yields the entries of a file. With `withRecords`, also yields the records in each batch or metadata snapshot. Errors
 * from node:fs are propagated.
 */
export function* dumpFile(
  path: string,
  kind: FileKind,
  withRecords: boolean,
  patches: readonly SegmentPatch[] = []
): Generator<DumpEntry, void, undefined> {
  switch (kind) {
    case 'log':
      return yield* dumpLog(path, withRecords, patches)
    case 'index':
      return yield* dumpEntries(kind, readOffsetIndex(path), (entry) => ({ ...entry }))
    case 'timeindex':
      return yield* dumpEntries(kind, readTimeIndex(path), (entry) => ({ ...entry }))
    case 'gapindex':
      return yield* dumpEntries('gap', readGapIndex(path), (entry) => ({ ...entry }))
    case 'txnindex':
      return yield* dumpEntries('aborted', decodeAborted(readFileSync(path)), (entry) => ({ ...entry }))
    case 'replica-state':
      return yield* dumpReplicaState(readFileSync(path))
    case 'journal-state':
      return yield journalStateEntry(readFileSync(path))
    case 'epoch-journal':
      return yield* dumpEpochJournal(readFileSync(path))
    case 'producers':
      return yield* dumpEntries('producer', readProducers(path), (entry) => ({ ...entry }))
    case 'offsets':
      return yield* dumpEntries('offset', readOffsets(path), (entry) => ({ ...entry }))
    case 'epochs':
      return yield* dumpEntries('epoch', readEpochs(path), (entry) => ({ ...entry }))
    case 'properties':
      for (const [key, value] of parseProperties(readFileSync(path, 'utf8'))) yield { kind: 'property', key, value }
      return
    case 'metadata':
      yield* dumpMetadata(path, withRecords)
  }
}

function* dumpEntries<T>(
  kind: string,
  { entries, problem }: DecodedEntries<T>,
  show: (entry: T) => object
): Generator<DumpEntry, void, undefined> {
  for (const entry of entries) yield { kind, ...show(entry) }
  if (problem !== undefined) yield { kind: 'damage', problem }
}

function* dumpReplicaState(bytes: Uint8Array): Generator<DumpEntry, void, undefined> {
  const state = decodeReplicaState(bytes)
  if (typeof state === 'string') return yield { kind: 'damage', problem: state }
  const { identity, records, verifiedLogs, ...header } = state
  const verified = new Set(verifiedLogs)
  yield { kind: 'state', ...identity, ...header }
  for (const [name, { damage, layout, ...fields }] of records) {
    yield {
      kind: 'replica',
      name,
      ...fields,
      condition: 'intact',
      ...(verified.has(name) && { verified: true }),
      ...damage,
      ...(layout && { layout: decodeLayout(layout) })
    }
  }
}

function journalStateEntry(bytes: Uint8Array): DumpEntry {
  const state = decodeJournalState(bytes)
  if (typeof state === 'string') return { kind: 'damage', problem: state }
  return { kind: 'journal', ...state, fences: Object.fromEntries(state.fences) }
}

function* dumpEpochJournal(bytes: Uint8Array): Generator<DumpEntry, void, undefined> {
  let invalidBytes = bytes.length
  for (const entry of decodeEpochEntries(bytes)) {
    invalidBytes -= encodeEpochEntry(entry).length
    yield { kind: 'epoch', ...entry }
  }
  if (invalidBytes > 0) yield { kind: 'damage', problem: `${invalidBytes} bytes belong to no valid entry` }
}

function* dumpLog(
  path: string,
  withRecords: boolean,
  patches: readonly SegmentPatch[]
): Generator<DumpEntry, void, undefined> {
  const batches = batchesOfFile(path, patches)
  let step = batches.next()
  for (; step.done !== true; step = batches.next()) {
    yield batchEntry(step.value)
    if (withRecords && step.value.problem === undefined) yield* recordEntries(step.value)
  }
  if (step.value !== undefined) {
    const { position, size, problem } = step.value
    yield { kind: 'damage', position, size, problem }
  }
}

function batchEntry({ bytes, at, position, size, problem }: ScannedBatch): DumpEntry {
  const codec = batch.codecOf(bytes, at)
  const numbers =
    problem === undefined
      ? {
          baseOffset: batch.baseOffset(bytes, at),
          lastOffset: batch.lastOffset(bytes, at),
          baseTimestamp: batch.baseTimestamp(bytes, at),
          maxTimestamp: batch.maxTimestamp(bytes, at),
          producerId: batch.producerId(bytes, at)
        }
      : {}
  return {
    kind: 'batch',
    position,
    size,
    ...numbers,
    records: batch.recordCount(bytes, at),
    leaderEpoch: batch.partitionLeaderEpoch(bytes, at),
    codec: codecById(codec)?.name ?? String(codec),
    timestampType: batch.timestampType(bytes, at),
    producerEpoch: batch.producerEpoch(bytes, at),
    baseSequence: batch.baseSequence(bytes, at),
    transactional: batch.isTransactional(bytes, at),
    control: batch.isControl(bytes, at),
    crc: batch.crcOf(bytes, at).toString(16).padStart(8, '0'),
    ...(problem === undefined ? {} : { problem })
  }
}

function* recordEntries({ bytes, at }: ScannedBatch): Generator<DumpEntry, void, undefined> {
  try {
    for (const { offset, timestamp, key, value, headers } of recordsOf(bytes, at)) {
      yield {
        kind: 'record',
        offset,
        timestamp,
        key: bytesToJson(key),
        value: bytesToJson(value),
        headers: headers.map((header) => ({ key: header.key, value: bytesToJson(header.value) }))
      }
    }
  } catch (error) {
    if (!(error instanceof WeirError)) throw error
    yield { kind: 'damage', problem: error.message }
  }
}

function* dumpMetadata(path: string, withRecords: boolean): Generator<DumpEntry, void, undefined> {
  const { index, term, data, membership, problem } = decodeSnapshot(readFileSync(path))
  yield {
    kind: 'snapshot',
    index,
    term,
    bytes: data.length,
    ...(membership && { members: membership.members }),
    ...(problem === undefined ? {} : { problem })
  }
  if (!withRecords || problem !== undefined) return
  try {
    for (const record of recordsOfImage(decodeImage(data, index)))
      yield { kind: 'metadata', record: withoutMirrorSecrets(record) }
  } catch (error) {
    if (!(error instanceof MetadataCodecError)) throw error
    yield { kind: 'damage', problem: error.message }
  }
}
