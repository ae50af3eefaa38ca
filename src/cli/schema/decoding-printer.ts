// Decodes the records of `weir consume --decode` in order, and passes them to the printer.

import type { RecordDecoder } from '../../client/schema/decoder-types.ts'
import type { ConsumedRecord } from '../../client/types.ts'
import type { CommandRun } from '../command-run.ts'
import type { RecordPrinter } from '../records/record-printer.ts'
import { DecodeReport, isRegistryFailure } from './decode-report.ts'

interface DecodingOptions {
  readonly decoder: RecordDecoder
  readonly printer: RecordPrinter
  readonly group: string | undefined
  /** Stops the command. */
  readonly stop: AbortController
}

export class DecodingPrinter {
  readonly report: DecodeReport
  readonly #run: CommandRun
  readonly #options: DecodingOptions

  constructor(run: CommandRun, options: DecodingOptions) {
    this.report = new DecodeReport(run)
    this.#run = run
    this.#options = options
  }

  /** Resolves with the number of records that it has printed or filtered out. The others must not be committed. */
  async print(records: readonly ConsumedRecord[]): Promise<number> {
    const { decoder, group, printer, stop } = this.#options
    for (const [index, record] of records.entries()) {
      if (!printer.includes(record)) continue
      const decoded = await decoder.decode(record)
      if (stop.signal.aborted) return index
      this.report.add(record, decoded)
      // Otherwise, a registry outage would make the group skip valid records for good.
      if (group !== undefined && isRegistryFailure(decoded)) {
        this.#run.note(`stopping; group ${group} will resume at ${record.topic}:${record.partition}:${record.offset}`)
        stop.abort()
        return index
      }
      if (!printer.print(record, decoded)) return index + 1
      if (printer.isFull) await printer.write()
    }
    return records.length
  }
}
