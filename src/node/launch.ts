// Starts a node from its bundle, which `make build` makes of run.ts and the node's program.ts. This file imports as
// little as it can: the bundle has its own copy of every module.

import { loadBundle, saveCacheSoon } from '../os/bundle.ts'

interface NodeBundle {
  readonly run: (args: readonly string[]) => Promise<void>
}

/** `args` are `--config FILE`, or none. See `runNode`. */
export async function launchNode(kind: 'controller' | 'broker', args: readonly string[]): Promise<void> {
  const bundle = loadBundle(new URL(`../../bundle/${kind}.js`, import.meta.url))
  await (bundle.exports as NodeBundle).run(args)
  if (!bundle.isCached) saveCacheSoon(bundle)
}
