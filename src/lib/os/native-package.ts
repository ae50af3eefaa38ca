// Loads the native add-ons that are only optimizations. Bundlers cannot include native code, so these imports are
// hidden from them. If an add-on is missing or cannot run on this machine, its caller uses portable code.

import { readFileSync } from 'node:fs'
// Avoid a named import of `createRequire`. Applications often declare that name at the top of an ES module bundle, and
// the two declarations would clash.
import Module from 'node:module'

import { getOrCreate } from '../base/maps.ts'
import { isError } from '../base/realms.ts'
import { tryRead } from './disk-error.ts'

const ADD_ONS = ['@node-rs/crc32', 'koffi', 'lz4-napi', 'snappy'] as const
export type AddOnName = (typeof ADD_ONS)[number]

const MAX_REASON_CHARACTERS = 300
/** The entry of the auxiliary vector that lists the processor's features, and its bit for the atomics of ARMv8.1. */
const AT_HWCAP = 16
const HWCAP_ATOMICS = 1 << 8

const outcomes = new Map<AddOnName, { readonly exports?: unknown; readonly reason?: string }>()

/** Returns the package's exports, or undefined if it is unavailable. */
export function loadNativePackage(name: AddOnName): unknown {
  return outcomeOf(name).exports
}

/** Tries to load every add-on, and returns those that are unavailable. */
export function findMissingAddOns(): { readonly name: string; readonly reason: string }[] {
  return ADD_ONS.flatMap((name) => {
    const { reason } = outcomeOf(name)
    return reason === undefined ? [] : [{ name, reason }]
  })
}

function outcomeOf(name: AddOnName) {
  return getOrCreate(outcomes, name, () => {
    // An illegal instruction cannot be caught, and this binary executes one while it loads.
    if (name === 'snappy' && mayLackAtomics()) {
      return { reason: 'its binary needs the atomic instructions of ARMv8.1, which this processor does not report' }
    }
    try {
      // In a CommonJS bundle, `import.meta` is empty.
      return { exports: Module.createRequire(import.meta.url ?? __filename)(name) as unknown }
    } catch (error) {
      if (!isError(error)) throw error
      return { reason: reasonOf(name, error) }
    }
  })
}

/** A package searches several places for its binary, and reports each attempt as a cause of its error. */
function reasonOf(name: AddOnName, error: Error): string {
  if (error.message.startsWith(`Cannot find module '${name}'`)) return 'the package is not installed'
  for (let attempt: unknown = error; isError(attempt); attempt = attempt.cause) {
    if (attempt.message.startsWith('Cannot find ')) continue
    return `it failed to load (${attempt.message.trim().split('\n')[0]!.slice(0, MAX_REASON_CHARACTERS)})`
  }
  return `no binary for ${process.platform}-${process.arch} and this C library is installed`
}

/** Reads the auxiliary vector, because under an emulator /proc/cpuinfo may describe the host. */
function mayLackAtomics(): boolean {
  if (process.platform !== 'linux' || process.arch !== 'arm64') return false
  const vector = tryRead(() => readFileSync('/proc/self/auxv')) ?? Buffer.alloc(0)
  for (let at = 0; at + 16 <= vector.length; at += 16) {
    if (vector.readUInt32LE(at) === AT_HWCAP) return (vector.readUInt32LE(at + 8) & HWCAP_ATOMICS) === 0
  }
  return true
}
