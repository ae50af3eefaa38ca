// Lets the CommonJS packages that the SDK uses load Node's own modules inside an ES module bundle. There esbuild
// replaces `require` by a function that throws unless a global `require` exists. This module defines that global only
// then, when the program could not start otherwise. It must be evaluated before those packages.

import Module from 'node:module'

if (typeof require === 'function' && !canRequire()) {
  Object.assign(globalThis, { require: Module.createRequire(import.meta.url) })
}

function canRequire(): boolean {
  try {
    return require('node:path') !== undefined
  } catch (error) {
    if (error instanceof Error && error.message.startsWith('Dynamic require')) return false
    throw error
  }
}
