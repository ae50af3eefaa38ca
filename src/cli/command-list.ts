// The registry of all CLI commands. Each command is a file in commands/. Loading only the requested command halves the
// run time of most invocations.

import type { AddCommand } from './run-command-line.ts'

const LOADERS: Readonly<Record<string, () => Promise<AddCommand>>> = {
  up: async () => (await import('./commands/up.ts')).addUp,
  controller: async () => (await import('./commands/node-program.ts')).addController,
  broker: async () => (await import('./commands/node-program.ts')).addBroker,
  topic: async () => (await import('./commands/topic.ts')).addTopic,
  produce: async () => (await import('./commands/produce.ts')).addProduce,
  consume: async () => (await import('./commands/consume.ts')).addConsume,
  schema: async () => (await import('./commands/schema.ts')).addSchema,
  group: async () => (await import('./commands/group.ts')).addGroup,
  queue: async () => (await import('./commands/queue.ts')).addQueue,
  transaction: async () => (await import('./commands/transaction.ts')).addTransaction,
  mirror: async () => (await import('./commands/mirror.ts')).addMirror,
  cluster: async () => (await import('./commands/cluster.ts')).addCluster,
  history: async () => (await import('./commands/history.ts')).addHistory,
  explain: async () => (await import('./commands/explain.ts')).addExplain,
  doctor: async () => (await import('./commands/doctor.ts')).addDoctor,
  loss: async () => (await import('./commands/loss.ts')).addLoss,
  node: async () => (await import('./commands/node.ts')).addNode,
  quorum: async () => (await import('./commands/quorum.ts')).addQuorum,
  partition: async () => (await import('./commands/partition.ts')).addPartition,
  log: async () => (await import('./commands/log.ts')).addLog,
  config: async () => (await import('./commands/config.ts')).addConfig,
  secure: async () => (await import('./commands/secure.ts')).addSecure,
  user: async () => (await import('./commands/user.ts')).addUser,
  acl: async () => (await import('./commands/acl.ts')).addAcl,
  quota: async () => (await import('./commands/quota.ts')).addQuota,
  context: async () => (await import('./commands/context.ts')).addContext,
  drill: async () => (await import('./commands/drill.ts')).addDrill,
  bench: async () => (await import('./commands/bench.ts')).addBench,
  completion: async () => (await import('./commands/completion.ts')).addCompletion
}

/**
 * Loads only the command that `args` names. If `args` names no known command, loads all commands. `--version` needs no
 * command, so nothing is loaded for it.
 */
export async function commandsFor(args: readonly string[]): Promise<readonly AddCommand[]> {
  if (args[0] === '--version' || args[0] === '-V') return []
  let at = 0
  // Every global option takes a value, either after `=` or as the next argument.
  while (args[at]?.startsWith('-') === true) at += args[at]!.includes('=') ? 1 : 2
  const name = args[at] ?? ''
  // `weir completion` lists every command, so it needs all of them loaded.
  return Object.hasOwn(LOADERS, name) && name !== 'completion' ? [await LOADERS[name]!()] : allCommands()
}

export function allCommands(): Promise<readonly AddCommand[]> {
  return Promise.all(Object.values(LOADERS).map((load) => load()))
}
