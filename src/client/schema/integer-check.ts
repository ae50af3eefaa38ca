// Tells a plain 64-bit integer from a schema id with a payload of three bytes. The number 17010000 starts like a record
// of schema 1, and often decodes as one, so only the schema's subjects show which was meant.

import type { Clock } from '../../lib/ports.ts'
import type { DecodedPart, DecodeResult, RecordPart } from './decoder-types.ts'
import { RETRY_AFTER_MS } from './failed-lookups.ts'
import type { Frame } from './framing.ts'
import { SchemaRegistryError } from './registry-error.ts'
import type { LoadedSchema, SchemaLoader } from './schema-loader.ts'

const INTEGER_BYTES = 8
const DOUBT = 'its 8 bytes may be a 64-bit integer'

interface Lookup {
  subjects: readonly string[] | Promise<readonly string[]>
  readonly expiresMs: number
}

/** If a header names the schema, the payload includes all of `bytes`, and there is no doubt. */
export function mayBeInteger(bytes: Uint8Array | null, { payload }: Frame): boolean {
  return bytes?.length === INTEGER_BYTES && payload.length < INTEGER_BYTES
}

export function withDoubt(decoded: DecodedPart, reason = DOUBT): DecodedPart {
  return { ...decoded, warning: decoded.warning === undefined ? reason : `${decoded.warning}, and ${reason}` }
}

export class IntegerCheck {
  readonly #loader: SchemaLoader
  readonly #clock: Clock
  /** Bounded by the loader's cache. */
  readonly #lookups = new WeakMap<LoadedSchema, Lookup>()

  constructor(loader: SchemaLoader, clock: Clock) {
    this.#loader = loader
    this.#clock = clock
  }

  /** Confirms `decoded`, rejects it, or adds a warning if the subjects do not show where the schema is used. */
  apply(
    decoded: DecodedPart,
    schema: LoadedSchema,
    topic: string | undefined,
    part: RecordPart
  ): DecodeResult | Promise<DecodeResult> {
    const { schemaId } = decoded
    const isOwn = (subject: string) =>
      topic === undefined ? subject.endsWith(`-${part}`) : subject === `${topic}-${part}`
    const judge = (subjects: readonly string[]): DecodeResult => {
      if (subjects.some(isOwn)) return decoded
      const reason =
        `${DOUBT}; if they are a record of schema ${schemaId}, ` +
        `register that schema under ${topic ?? 'TOPIC'}-${part}`
      // A record may have been copied from another topic, but its key is then still a key.
      const otherPart = part === 'key' ? '-value' : '-key'
      return subjects.length > 0 && subjects.every((subject) => subject.endsWith(otherPart))
        ? { status: 'failed', schemaId, problem: 'invalid-payload', reason }
        : withDoubt(decoded, reason)
    }
    const known = this.#lookups.get(schema)
    if (known && !('then' in known.subjects) && known.subjects.some(isOwn)) return decoded
    const { subjects } =
      known && this.#clock.monotonicMs() < known.expiresMs ? known : this.#lookUp(schemaId!, schema, known)
    return 'then' in subjects ? subjects.then(judge) : judge(subjects)
  }

  #lookUp(id: number, schema: LoadedSchema, previous: Lookup | undefined): Lookup {
    const lookup: Lookup = {
      expiresMs: this.#clock.monotonicMs() + RETRY_AFTER_MS,
      subjects: this.#loader
        .subjectsOf(id)
        .catch((error: unknown) => {
          if (!(error instanceof SchemaRegistryError)) throw error
          return previous?.subjects ?? []
        })
        .then((subjects) => (lookup.subjects = subjects))
    }
    this.#lookups.set(schema, lookup)
    return lookup
  }
}
