// Provides the record decoder for a request.
//
// A decoder caches the schemas and the denials that its registry returned. For the built-in registry, it therefore
// belongs to one connection, and thus to one user and address. An external registry has the same credentials for all.

import { WeirError } from '../../../../lib/base/error-code.ts'
import type { DecodeResult, EncodedRecord, RecordDecoder, RecordPart } from '../../../../client/schema/decoder-types.ts'
import { readFrame } from '../../../../client/schema/framing.ts'
import { createDecoder } from '../../../../client/schema/record-decoder.ts'
import type { Weir } from '../../../../client/types.ts'
import type { Timer, Timers } from '../../../../lib/ports.ts'
import type { RegistrySettings } from '../../messages.ts'
import { openExternalRegistry } from './external-registry.ts'

/** A full cache can occupy a fifth of the heap. */
export const DECODERS_MAX = 4
/** After this time, a user's schemas are loaded and authorized again. */
export const BUILTIN_AGE_MS = 30_000
/** After this time, the credentials and the CA certificates are read again. */
const EXTERNAL_AGE_MS = 300_000

type Connection = Pick<Weir, 'schemas'>

export class Decoders {
  readonly #timers: Timers
  readonly #settings: RegistrySettings
  /** Oldest first. */
  readonly #builtin = new Map<Connection, { readonly decoder: RecordDecoder; readonly timer: Timer }>()
  #external: RecordDecoder | undefined

  constructor({ timers }: { readonly timers: Timers }, settings: RegistrySettings) {
    this.#timers = timers
    this.#settings = settings
  }

  /** Use the result for only one page of records. */
  get(weir: Connection): RecordDecoder {
    if (this.#settings.url === '') return this.#builtin.get(weir)?.decoder ?? this.#addBuiltin(weir)
    try {
      return (this.#external ??= this.#openExternal())
    } catch (error) {
      if (!(error instanceof WeirError)) throw error
      return failingDecoder(error.message)
    }
  }

  #addBuiltin(weir: Connection): RecordDecoder {
    for (const [oldest, { timer }] of this.#builtin) {
      if (this.#builtin.size < DECODERS_MAX) break
      this.#timers.cancel(timer)
      this.#builtin.delete(oldest)
    }
    const decoder = createDecoder(weir.schemas, { checkIntegers: true })
    const timer = this.#timers.after(BUILTIN_AGE_MS, () => void this.#builtin.delete(weir))
    this.#builtin.set(weir, { decoder, timer })
    return decoder
  }

  #openExternal(): RecordDecoder {
    const registry = openExternalRegistry(this.#settings)
    this.#timers.after(EXTERNAL_AGE_MS, () => {
      this.#external = undefined
      // A request may still be using it.
      this.#timers.after(EXTERNAL_AGE_MS, () => registry.close())
    })
    return createDecoder(registry, { checkIntegers: true })
  }
}

/** A misconfigured registry must not prevent reading records. */
function failingDecoder(reason: string): RecordDecoder {
  const fail = (record: EncodedRecord, part: RecordPart): DecodeResult =>
    readFrame(record, part) === undefined
      ? { status: 'plain' }
      : { status: 'failed', schemaId: undefined, problem: 'registry', reason }
  return { decode: (record) => ({ key: fail(record, 'key'), value: fail(record, 'value') }) }
}
