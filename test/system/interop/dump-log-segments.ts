// Runs Kafka's DumpLogSegments tool and parses its output.

import type { ProgramResult } from './external-program.ts'
import type { KafkaTools } from './kafka-tools.ts'

/**
 * Runs the tool on `files`. The tool exits with 0 even if it finds problems, so check the result with
 * `reportedProblems`.
 */
export function dumpLogSegments(
  tools: KafkaTools,
  files: readonly string[],
  ...flags: string[]
): Promise<ProgramResult> {
  return tools.run('DumpLogSegments', [...flags, '--files', files.join(',')])
}

/** A record as printed by the tool. A null key or value has size -1. */
export interface DumpedRecord {
  readonly offset: number
  readonly timestampType: string
  readonly timestamp: number
  readonly keySize: number
  readonly valueSize: number
  /** The header keys, formatted as `[a,b]`. */
  readonly headerKeys: string
  /** The rest of the line: the key and value as text, or the contents of a control record. */
  readonly rest: string
}

export interface DumpedBatch {
  readonly baseOffset: number
  readonly codec: string
  readonly leaderEpoch: number
  readonly isControl: boolean
  readonly isValid: boolean
  readonly records: DumpedRecord[]
}

/** The tool's output for one file. Index files and snapshots have no batches, only other lines. */
export interface DumpedFile {
  readonly batches: DumpedBatch[]
  readonly lines: string[]
}

const BATCH = new RegExp(
  '^baseOffset: (\\d+) .* partitionLeaderEpoch: (-?\\d+) .* isControl: (true|false) ' +
    '.* compresscodec: (\\w+) .* isvalid: (true|false)$'
)
const RECORD = new RegExp(
  '^\\| offset: (\\d+) (\\w+): (-?\\d+) keySize: (-?\\d+) valueSize: (-?\\d+)' +
    '(?: sequence: -?\\d+)?(?: headerKeys: (\\[[^\\]]*\\]))?(.*)$'
)

/** A snapshot entry that records when the producers after it were last seen. */
export const LAST_SEEN_ENTRY = /^producerId: -1 producerEpoch: -1 coordinatorEpoch: -101 /

export function parseDump(out: string): ReadonlyMap<string, DumpedFile> {
  const files = new Map<string, DumpedFile>()
  let file: DumpedFile = { batches: [], lines: [] }
  for (const line of out.split('\n')) {
    const name = /^Dumping (.*)$/.exec(line)?.[1]
    const batch = BATCH.exec(line)
    const record = RECORD.exec(line)
    if (name !== undefined) {
      file = { batches: [], lines: [] }
      files.set(name, file)
    } else if (batch !== null) {
      file.batches.push({
        baseOffset: Number(batch[1]),
        leaderEpoch: Number(batch[2]),
        isControl: batch[3] === 'true',
        codec: batch[4]!,
        isValid: batch[5] === 'true',
        records: []
      })
    } else if (record !== null) {
      file.batches.at(-1)!.records.push({
        offset: Number(record[1]),
        timestampType: record[2]!,
        timestamp: Number(record[3]),
        keySize: Number(record[4]),
        valueSize: Number(record[5]),
        headerKeys: record[6] ?? '',
        rest: record[7]!.trim()
      })
    } else if (line !== '' && !/^Log starting offset: \d+$/.test(line)) file.lines.push(line)
  }
  return files
}

/**
 * Returns the problems that the tool reported. Ignores one false positive that also occurs with Kafka's own files: the
 * first record of every segment with a nonzero base offset is reported as "non-consecutive" (`-1 is followed by BASE`).
 */
export function reportedProblems({ code, out, err }: ProgramResult): string[] {
  const found = code === 0 ? [] : [`exit code ${code}`]
  let base = -1
  for (const line of err.split('\n')) {
    const segment = /^Non-consecutive offsets in .*?(\d{20})\.log$/.exec(line)
    if (segment !== null) base = Number(segment[1])
    else if (line !== '' && !(base > 0 && line === `  -1 is followed by ${base}`)) found.push(line)
  }
  for (const line of out.split('\n')) {
    if (
      /isvalid: false|invalid bytes|corrupt|mismatch|exception|not found|unknown|ignoring/i.test(line) &&
      !line.startsWith('| ')
    )
      found.push(line)
  }
  return found
}
