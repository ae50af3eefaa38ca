// What the tests of key-value stores need: a way to open, kill and reopen stores, and short forms of their operations.

import type { KeyValueStore, KvOp, OpenKeyValueStore } from '../../src/ports.ts'
import { bytes, text } from './bytes.ts'

export function put(key: string, value: string): KvOp {
  return { kind: 'put', key: bytes(key), value: bytes(value) }
}

export function drop(key: string): KvOp {
  return { kind: 'delete', key: bytes(key) }
}

/** `key=value` of each entry in [from, to). */
export async function entries(store: KeyValueStore, from: string, to: string, limit = 1000): Promise<string[]> {
  return (await store.range(bytes(from), bytes(to), limit)).map(({ key, value }) => `${text(key)}=${text(value)}`)
}

/** Opens stores and simulates crashes. A path may be opened again after a crash. */
export interface KvPlace {
  readonly open: OpenKeyValueStore
  /** A path where no store is yet. */
  readonly newPath: () => string
  /** The process with the open store under `path` is killed. */
  kill(path: string): Promise<void>
  /** The machine with the open store under `path` loses its power. */
  losePower(path: string): Promise<void>
}
