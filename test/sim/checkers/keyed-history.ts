// What was written to a compacted topic by key, and whether a reader of the whole topic ends with that state.

export const COMPACTED_TOPIC = 'kept'

/** The name of every topic of the simulator that is ever compacted begins with `COMPACTED_TOPIC`. */
export function mayBeCompacted(topic: string): boolean {
  return topic.startsWith(COMPACTED_TOPIC)
}

/** One write of a key. Each key has one write at a time, with a number that grows. */
export interface Write {
  readonly key: string
  readonly number: number
  readonly isDeletion: boolean
  /** Undefined until it is acknowledged, and when it failed. */
  offset: number | undefined
}

/** What a reader found from the start of the topic up to `end`. */
export interface Reading {
  /** Offset of the last record of each key. */
  readonly found: Map<string, number>
  /** Offset after the last record that it read. */
  end: number
}

export class KeyedHistory {
  readonly #fail: (what: string) => void
  readonly #writes = new Map<string, Write[]>()
  /** By slot: how often its key was replaced by another one. */
  readonly #generations = new Map<number, number>()

  constructor(fail: (what: string) => void) {
    this.#fail = fail
  }

  write(slot: number, isDeletion: boolean): Write {
    const key = `k${slot}.${this.#generations.get(slot) ?? 0}`
    const writes = this.#writes.get(key) ?? []
    this.#writes.set(key, writes)
    const written: Write = { key, number: writes.length, isDeletion, offset: undefined }
    writes.push(written)
    return written
  }

  acknowledged(written: Write, offset: number): void {
    written.offset = offset
  }

  /** The key is never written again: its slot gets another one. */
  retire({ key }: Write): void {
    const [slot, generation] = key.slice(1).split('.').map(Number)
    this.#generations.set(slot!, generation! + 1)
  }

  /** `seesDeletions`: the reader took less than delete.retention.ms. */
  check({ end, found }: Reading, seesDeletions: boolean): void {
    for (const [key, writes] of this.#writes) {
      const last = writes.at(-1)!
      // A later write, which the reader has not reached, may have replaced what it should have found.
      if (last.offset === undefined || last.offset >= end) continue
      const offset = found.get(key)
      if (offset === last.offset) continue
      if (last.isDeletion && (offset === undefined || !seesDeletions)) continue
      const read = offset === undefined ? 'nothing' : `the record at ${offset} as the last one`
      const wanted = `${last.isDeletion ? 'deletion' : 'value'} at ${last.offset}`
      this.#fail(`a reader up to ${end} found ${read} of key ${key}, and not the ${wanted}`)
    }
  }
}
