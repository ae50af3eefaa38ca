// Lets the SDK's CommonJS dependencies load Node.js built-in modules from within an ES module bundle. In such a bundle,
// esbuild replaces `require` with a function that throws unless a global `require` exists. This module defines the
// global only if it detects that replacement. It must be evaluated before the CommonJS dependencies.

import Module from 'node:module'

if (typeof require === 'function' && !canRequire()) {
  Object.assign(globalThis, { require: Module.createRequire(import.meta.url) })
}

function canRequire(): boolean {
  try {
    return require('node:path') !== undefined
  } catch (error) {
    if (String(error).startsWith('Error: Dynamic require')) return false
    throw error
  }
}
