// Runs a bundled script with V8's code cache. The cache file is stored in the script's directory, so that modifying the
// cache requires the same permissions as replacing the script. If that directory is not writable, the script is
// compiled at every startup.

import { isAscii } from 'node:buffer'
import { createHash, type Hash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { rename, rm, writeFile } from 'node:fs/promises'
import { fileURLToPath } from 'node:url'
import { Script } from 'node:vm'

import { noop } from '../base/async.ts'
import { errnoOf } from './disk-error.ts'
import { builtinModule } from './main-realm.ts'

const DIGEST_BYTES = 32
const SAVE_AFTER_MS = 1_500

export interface Bundle {
  readonly exports: unknown
  /** True if the code was loaded from the cache. */
  readonly isCached: boolean
  /** Saves the code compiled so far. Does nothing if the cache file cannot be written. */
  saveCache(): Promise<void>
}

/**
 * Loads a bundle, and runs it in the main realm. The script receives `module` and `require` as in CommonJS, and its own
 * URL as `bundleUrl`.
 */
export function loadBundle(url: URL): Bundle {
  const filename = fileURLToPath(url)
  const cacheFile = `${filename}.${process.version}-${process.arch}.cache`
  const { script, sourceHash } = compile(filename, cacheFile)
  const module = { exports: {} }
  const run = script.runInThisContext() as (module: object, require: unknown, bundleUrl: string) => void
  run(module, builtinModule('node:module').createRequire(url), url.href)
  return {
    exports: module.exports,
    isCached: script.cachedDataRejected === false,
    saveCache: () => writeCache(cacheFile, sourceHash, script)
  }
}

/**
 * The files' contents take several megabytes, and must be unreachable before the script runs. They would otherwise stay
 * in memory until the next full garbage collection.
 */
function compile(filename: string, cacheFile: string): { readonly script: Script; readonly sourceHash: Hash } {
  const source = readFileSync(filename)
  const sourceHash = createHash('sha256').update(source)
  const cachedData = readCache(cacheFile, sourceHash)
  // Concatenating strings would leave a second copy of the source on the heap.
  const wrapped = Buffer.concat([Buffer.from('(function (module, require, bundleUrl) {'), source, Buffer.from('\n})')])
  // Node.js keeps a large Latin-1 string outside the heap.
  const script = new Script(wrapped.toString(isAscii(source) ? 'latin1' : 'utf8'), {
    filename,
    ...(cachedData === undefined ? {} : { cachedData })
  })
  return { script, sourceHash }
}

/** Saves the cache after a delay, once the startup code has been compiled. Does not keep the process alive. */
export function saveCacheSoon(bundle: Bundle): void {
  setTimeout(() => {
    void bundle.saveCache()
  }, SAVE_AFTER_MS).unref()
}

/**
 * Returns the digest that is stored at the start of the cache file. The digest is needed because V8 validates only the
 * source length, and would run a stale or corrupt cache.
 */
function digestOf(sourceHash: Hash, code: Buffer): Buffer {
  return sourceHash.copy().update(code).digest()
}

function readCache(path: string, sourceHash: Hash): Buffer | undefined {
  try {
    const bytes = readFileSync(path)
    const code = bytes.subarray(DIGEST_BYTES)
    return digestOf(sourceHash, code).equals(bytes.subarray(0, DIGEST_BYTES)) ? code : undefined
  } catch (error) {
    if (errnoOf(error) === undefined) throw error
    return undefined
  }
}

async function writeCache(path: string, sourceHash: Hash, script: Script): Promise<void> {
  const temporary = `${path}.${process.pid}`
  try {
    // Create the file first, to skip the expensive serialization if the directory is not writable.
    await writeFile(temporary, '', { mode: 0o644 })
    const code = script.createCachedData()
    await writeFile(temporary, Buffer.concat([digestOf(sourceHash, code), code]))
    await rename(temporary, path)
  } catch (error) {
    if (errnoOf(error) === undefined) throw error
    await rm(temporary, { force: true }).catch(noop)
  }
}
