// The part of a test cluster that contains the servers. In the package, it is dist/bundle/testing.js, which runs in the
// main realm. The rest of `weir/testing` runs in the caller's realm, and imports the servers' code only through here.

export { storedClusterId } from './stored-cluster-id.ts'
export { TestNode } from './test-node.ts'

/** Saves V8's compiled code for later processes. The sources have none: see bundled-servers.ts. */
export function saveCompiledCode(): Promise<void> {
  return Promise.resolve()
}
