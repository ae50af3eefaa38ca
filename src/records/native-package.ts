// Loads the packages that have native code. A bundler cannot include them, so it must not see these imports, and each
// package has a fallback in JavaScript for a bundle that runs without node_modules.

// A named import of `createRequire` would collide with the banner that programs add to their ES module bundles.
import Module from 'node:module'

/** Undefined when the package is not installed. */
export function loadNativePackage(name: '@node-rs/crc32' | 'lz4-napi' | 'snappy'): unknown {
  // In a CommonJS bundle, `import.meta` is empty.
  const load = Module.createRequire(import.meta.url ?? __filename)
  try {
    load.resolve(name)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'MODULE_NOT_FOUND') return undefined
    throw error
  }
  return load(name)
}
