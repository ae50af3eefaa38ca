// Replaces servers.ts in the package. It loads the servers with V8's code cache, and once per process, so Jest's test
// files share their code.

import { lazy } from '../lib/base/lazy.ts'
import { loadBundle } from '../lib/os/bundle.ts'
import { mainRealm } from '../lib/os/main-realm.ts'
import type * as Servers from './servers.ts'

const url = new URL('../../bundle/testing.js', import.meta.url)
const loaded = mainRealm as unknown as Record<symbol, typeof Servers | undefined>

function load(): typeof Servers {
  const bundle = loadBundle(url)
  const save = lazy(() => (bundle.isCached ? Promise.resolve() : bundle.saveCache()))
  return { ...(bundle.exports as typeof Servers), saveCompiledCode: save }
}

export const { saveCompiledCode, storedClusterId, TestNode } = (loaded[Symbol.for(url.href)] ??= load())
