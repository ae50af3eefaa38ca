// The text format of Kafka's checkpoint files: a version line, a count line, and one line per entry. It is used for the
// offset checkpoints of a data directory (such as recovery-point-offset-checkpoint) and for the leader epochs of a log.

import { err, ok, type Err, type Result } from '../base/error-code.ts'

const VERSION = '0'

function encodeLines(lines: readonly string[]): string {
  return [VERSION, lines.length, ...lines, ''].join('\n')
}

/**
 * Parses a version 0 file and splits each entry line at spaces into `fields` parts. Fails with KAFKA_STORAGE_ERROR.
 * Line numbers in error messages start at 1.
 */
function decodeLines(text: string, fields: number): Result<readonly (readonly string[])[]> {
  const [version, count, ...rest] = text.split('\n')
  if (version !== VERSION) return invalidLine(1, version ?? '', `version ${VERSION}`)
  if (count === undefined || !/^\d{1,9}$/.test(count)) return invalidLine(2, count ?? '', 'the number of entries')
  const lines = rest.at(-1) === '' ? rest.slice(0, -1) : rest
  if (lines.length !== Number(count)) {
    return err('KAFKA_STORAGE_ERROR', `line 2 declares ${count} entries, but ${lines.length} follow`)
  }
  const entries = lines.map((line) => line.split(' '))
  const wrong = entries.findIndex((parts) => parts.length !== fields)
  return wrong < 0 ? ok(entries) : invalidLine(wrong + 3, lines[wrong]!, `${fields} fields`)
}

function invalidLine(line: number, found: string, expected: string): Err {
  return err('KAFKA_STORAGE_ERROR', `line ${line} is ${JSON.stringify(found.slice(0, 100))}, expected ${expected}`)
}

/** Parses a decimal integer from 0 to `max` without sign or leading zeros. Returns undefined for any other text. */
function decodeNumber(text: string | undefined, max: number): number | undefined {
  if (text === undefined || !/^(0|[1-9]\d{0,15})$/.test(text)) return undefined
  const value = Number(text)
  return value <= max ? value : undefined
}

// ---- recovery-point-offset-checkpoint, log-start-offset-checkpoint, replication-offset-checkpoint -------

export interface CheckpointEntry {
  readonly topic: string
  readonly partition: number
  readonly offset: number
}

export function encodeOffsets(entries: Iterable<CheckpointEntry>): string {
  return encodeLines(Array.from(entries, ({ topic, partition, offset }) => `${topic} ${partition} ${offset}`))
}

/**
 * Decodes an offset checkpoint file. If a partition is listed twice, the smaller offset is used, because an offset that
 * is too small only causes a longer scan. Fails with KAFKA_STORAGE_ERROR if any line is invalid.
 */
export function decodeOffsets(text: string): Result<readonly CheckpointEntry[]> {
  const lines = decodeLines(text, 3)
  if (!lines.ok) return lines
  const entries = new Map<string, CheckpointEntry>()
  for (const [index, [topic, partitionText, offsetText]] of lines.value.entries()) {
    const partition = decodeNumber(partitionText, 0x7fffffff)
    const offset = decodeNumber(offsetText, Number.MAX_SAFE_INTEGER)
    if (topic === undefined || topic === '' || partition === undefined || offset === undefined) {
      return invalidLine(index + 3, lines.value[index]!.join(' '), '"topic partition offset"')
    }
    const key = `${topic} ${partition}`
    if (offset < (entries.get(key)?.offset ?? Infinity)) entries.set(key, { topic, partition, offset })
  }
  return ok([...entries.values()])
}

// ---- leader-epoch-checkpoint ----------------------------------------------------------------------------

export const EPOCH_FILE = 'leader-epoch-checkpoint'

export interface EpochStart {
  readonly epoch: number
  readonly startOffset: number
}

export function encodeEpochs(entries: readonly EpochStart[]): string {
  return encodeLines(entries.map(({ epoch, startOffset }) => `${epoch} ${startOffset}`))
}

/**
 * Decodes a leader epoch checkpoint file. Fails with KAFKA_STORAGE_ERROR, naming the offending line, unless epochs and
 * offsets are strictly increasing.
 */
export function decodeEpochs(text: string): Result<readonly EpochStart[]> {
  const lines = decodeLines(text, 2)
  if (!lines.ok) return lines
  const entries: EpochStart[] = []
  for (const [index, [epochText, offsetText]] of lines.value.entries()) {
    const epoch = decodeNumber(epochText, 0x7fffffff)
    const startOffset = decodeNumber(offsetText, Number.MAX_SAFE_INTEGER)
    const last = entries.at(-1)
    const rises =
      epoch !== undefined &&
      startOffset !== undefined &&
      (last === undefined || (epoch > last.epoch && startOffset > last.startOffset))
    if (!rises)
      return invalidLine(
        index + 3,
        lines.value[index]!.join(' '),
        'an epoch and an offset that are both greater than those on the previous line'
      )
    entries.push({ epoch, startOffset })
  }
  return ok(entries)
}
