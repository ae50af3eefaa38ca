// Starts a node from its bundle, which `make build` creates from run.ts and the node's program.ts. This file keeps its
// imports to a minimum, because the bundle contains its own copy of every module.

import { loadBundle, saveCacheSoon } from '../os/bundle.ts'

interface NodeBundle {
  readonly run: (args: readonly string[]) => Promise<void>
}

/** Loads the bundle and runs the node (see `runNode`). `args` is either `--config FILE` or empty. */
export async function launchNode(kind: 'controller' | 'broker', args: readonly string[]): Promise<void> {
  const bundle = loadBundle(new URL(`../../../bundle/${kind}.js`, import.meta.url))
  await (bundle.exports as NodeBundle).run(args)
  if (!bundle.isCached) saveCacheSoon(bundle)
}
