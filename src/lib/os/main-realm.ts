// The realm in which Node.js's own code runs. Jest runs each test file in another one, with its own globals and its own
// module loader.

import { runInThisContext } from 'node:vm'

/** The global object of the main realm. Outside a test runner's sandbox, it is `globalThis`. */
export const mainRealm = runInThisContext('globalThis') as typeof globalThis

/** Returns a built-in module as Node.js provides it, whatever a test runner's loader would return. */
export const builtinModule: NodeJS.Process['getBuiltinModule'] = mainRealm.process.getBuiltinModule.bind(
  mainRealm.process
)
