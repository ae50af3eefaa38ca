// The fixture interface of the key-value store tests, and shorthands for store operations.

import type { KeyValueStore, KvOp, OpenKeyValueStore } from '../../src/lib/ports.ts'
import { bytes, text } from './bytes.ts'

export function put(key: string, value: string): KvOp {
  return { kind: 'put', key: bytes(key), value: bytes(value) }
}

export function drop(key: string): KvOp {
  return { kind: 'delete', key: bytes(key) }
}

/** Returns the entries in [from, to) as `key=value` strings. */
export async function entries(store: KeyValueStore, from: string, to: string, limit = 1000): Promise<string[]> {
  return (await store.range(bytes(from), bytes(to), limit)).map(({ key, value }) => `${text(key)}=${text(value)}`)
}

/** Opens stores and simulates crashes. A path may be opened again after a crash. */
export interface KvFixture {
  readonly open: OpenKeyValueStore
  /** Returns a path that does not contain a store yet. */
  readonly newPath: () => string
  /** Simulates killing the process that has the store at `path` open. */
  kill(path: string): Promise<void>
  /** Simulates a power loss while the store at `path` is open. */
  losePower(path: string): Promise<void>
}
