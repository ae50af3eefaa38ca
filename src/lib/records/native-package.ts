// Loads the packages that contain native code. Bundlers cannot include native code, so these imports are hidden from
// them. Each package has a portable fallback for bundles that run without node_modules.

// Avoid a named import of `createRequire`. Applications often declare that name at the top of an ES module bundle, and
// the two declarations would clash.
import Module from 'node:module'
import { types } from 'node:util'

/** Returns the package's exports, or undefined if the package is not installed or fails to load. */
export function loadNativePackage(name: '@node-rs/crc32' | 'koffi' | 'lz4-napi' | 'snappy'): unknown {
  // In a CommonJS bundle, `import.meta` is empty.
  const load = Module.createRequire(import.meta.url ?? __filename)
  try {
    return load(name)
  } catch (error) {
    if (!types.isNativeError(error)) throw error
    return undefined
  }
}
