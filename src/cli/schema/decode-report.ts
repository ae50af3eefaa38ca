// Tells the user on stderr which records `--decode` could not decode exactly, and why.

import { count } from '../../client/diagnosis/wording.ts'
import type { DecodedRecord } from '../../client/schema/decoder-types.ts'
import type { ConsumedRecord } from '../../client/types.ts'
import { EXIT, type CommandRun, type ExitCode } from '../command-run.ts'

const REASONS_SHOWN = 100

type RecordPosition = Pick<ConsumedRecord, 'topic' | 'partition' | 'offset'>

/** True if the record may be valid, but the registry was unavailable or denied access to its schema. */
export function isRegistryFailure({ key, value }: DecodedRecord): boolean {
  return [key, value].some((part) => part.status === 'failed' && part.problem === 'registry')
}

export class DecodeReport {
  readonly #run: CommandRun
  readonly #reasons = new Set<string>()
  #failures = 0
  #hasRegistryFailure = false

  constructor(run: CommandRun) {
    this.#run = run
  }

  /** Prints each reason once, with the first record that has it. */
  add({ offset, partition, topic }: RecordPosition, decoded: DecodedRecord): void {
    if (decoded.key.status === 'failed' || decoded.value.status === 'failed') {
      this.#failures++
      this.#hasRegistryFailure ||= isRegistryFailure(decoded)
    }
    for (const name of ['key', 'value'] as const) {
      const part = decoded[name]
      if (part.status === 'plain') continue
      const reason = part.status === 'failed' ? part.reason : part.warning
      if (reason === undefined || this.#reasons.has(reason) || this.#reasons.size === REASONS_SHOWN) continue
      this.#reasons.add(reason)
      const outcome = part.status === 'failed' ? 'stays raw:' : 'is decoded, but'
      this.#run.note(`warning: the ${name} of ${topic}:${partition}:${offset} ${outcome} ${reason}`)
      if (this.#reasons.size === REASONS_SHOWN) this.#run.note('further reasons appear only with --format json')
    }
  }

  /** A bad record is a result like any other. A registry failure is not, because another run may print something else. */
  finish(): ExitCode {
    if (this.#failures > 1) this.#run.note(`warning: ${count(this.#failures, 'record')} could not be decoded`)
    if (!this.#hasRegistryFailure) return EXIT.success
    this.#run.note('error: the registry did not provide every schema, so the output is incomplete')
    return EXIT.failure
  }
}
