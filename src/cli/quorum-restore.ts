// Implements `weir quorum recover --from`. It shows what a backup would restore and asks for confirmation. It then
// seeds the empty data directory of one controller, from which the other controllers copy the metadata.

import { createReadStream, statSync } from 'node:fs'

import {
  decodeBackup,
  planRestore,
  restoreQuorum,
  type Backup,
  type BrokerSurvey,
  type RestorePlan
} from '../../controller/quorum/quorum-restore.ts'
import { BACKUP_BYTES_MAX } from '../lib/base/size-limits.ts'
import { decodeTextFile } from '../lib/base/text-file.ts'
import type { CommandRun } from './command-run.ts'
import { parseInventory } from './log/log-inventory.ts'
import { keyValueTable, table } from './output/table.ts'
import { fileError, UsageError } from './parse.ts'
import {
  BOOTSTRAP_STEP,
  JOIN_STEP,
  readConfig,
  RESUME_STEP,
  storeOptions,
  type RecoverOptions
} from './quorum-recover.ts'

const STDIN = '-'
const DIFFERENCES_SHOWN = 50
const PARTITIONS_SHOWN = 10
const ALWAYS_LOST = [
  'changed settings (retention and compaction stay paused until you have checked them)',
  'changes to users, passwords, ACLs and quotas (users may regain access that was revoked)'
]
const LOST_WITHOUT_INVENTORIES = [
  'new and re-created topics, new partitions and reassignments (brokers keep the affected partition directories and add -stray to their names, and a partition that was moved may be empty)',
  'committed offsets and transaction state, if their internal topics were created after the backup',
  'topic deletions (the deleted topics reappear, empty if they were purged)'
]

export async function restore(run: CommandRun, from: string, options: RecoverOptions): Promise<void> {
  const config = readConfig(options.config)
  const { 'node.id': nodeId, 'cluster.id': clusterId, 'data.dir': dir } = config
  if ([from, ...(options.inventory ?? [])].filter((file) => file === STDIN).length > 1) {
    throw new UsageError('only one of the backup and the inventories can be read from stdin')
  }
  const survey = await readSurvey(run, options)
  const backup = decodeBackup(await readInput(run, from), nameOf(from))
  const plan = planRestore(backup, survey, Date.now())
  const mayBeLost = survey === undefined ? [...ALWAYS_LOST, ...LOST_WITHOUT_INVENTORIES] : ALWAYS_LOST
  const recovered = await restoreQuorum(storeOptions(run, config), plan, async () => {
    const text =
      summaryText(backup, plan, `${nodeId} (${dir})`) +
      (survey === undefined ? '' : differencesText(plan)) +
      `\nThese changes are lost if they were made after the backup:\n${mayBeLost.map((one) => `  - ${one}\n`).join('')}` +
      (survey === undefined ? 'To keep new topics, partitions and reassignments, pass --inventory.\n' : '')
    if (run.json) run.io.note(text)
    else await run.io.out(text)
    return options.dryRun !== true && run.confirm(`this creates a new quorum from ${nameOf(from)}`, options.yes)
  })
  const { differences, image, recoveryEpoch } = plan
  await run.print(
    {
      clusterId,
      nodeId,
      dir,
      from,
      createdMs: backup.createdMs,
      lastIndex: backup.image.offset,
      lastTerm: backup.term,
      recoveryEpoch,
      recovered,
      featureLevel: image.featureLevel,
      brokers: [...image.brokers.keys()],
      topics: [...image.topicIdByName.keys()].sort(),
      differences,
      mayBeLost
    },
    () =>
      !recovered
        ? ''
        : `
created a new quorum from ${nameOf(from)}; its Raft log starts at index ${recoveryEpoch}
  1. stop the brokers and all other controllers
  2. ${config['quorum.join'] ? JOIN_STEP : BOOTSTRAP_STEP}
  3. reapply any later changes to users, ACLs and quotas, with --bootstrap set to a controller
  4. start all brokers
  5. ${RESUME_STEP}
`
  )
}

async function readSurvey(
  run: CommandRun,
  { inventory = [], lostBroker = [] }: RecoverOptions
): Promise<BrokerSurvey | undefined> {
  if (inventory.length > 0) {
    const inventories = []
    for (const file of inventory)
      inventories.push(parseInventory(decodeTextFile(await readInput(run, file)), nameOf(file)))
    return { inventories, lostBrokers: lostBroker }
  }
  if (lostBroker.length === 0) return undefined
  throw new UsageError('--lost-broker requires --inventory', 'run `weir log inventory` on the other brokers')
}

function nameOf(file: string): string {
  return file === STDIN ? 'stdin' : file
}

/** Reads a file, a pipe or stdin to its end. */
async function readInput({ io }: CommandRun, file: string): Promise<Buffer> {
  if (file === STDIN && io.canPrompt) throw new UsageError('stdin is a terminal', 'redirect it from a file or a pipe')
  const checkSize = (bytes: number) => {
    if (bytes <= BACKUP_BYTES_MAX) return
    throw new UsageError(`${nameOf(file)} has at least ${bytes} bytes, but the limit is ${BACKUP_BYTES_MAX}`)
  }
  const chunks: Uint8Array[] = []
  let size = 0
  try {
    if (file !== STDIN) checkSize(statSync(file).size)
    const input: AsyncIterable<Uint8Array> = file === STDIN ? io.input : createReadStream(file)
    for await (const chunk of input) {
      size += chunk.length
      checkSize(size)
      chunks.push(chunk)
    }
  } catch (error) {
    throw fileError(nameOf(file), error)
  }
  return Buffer.concat(chunks)
}

function summaryText({ createdMs, image: old }: Backup, { image }: RestorePlan, controller: string): string {
  const raised = ` (raised from ${old.featureLevel}; every node must run this release)`
  return keyValueTable([
    ['cluster', image.clusterId],
    ['controller', controller],
    ['backup taken', new Date(createdMs).toISOString()],
    ['metadata offset', old.offset],
    ['feature level', `${image.featureLevel}${image.featureLevel > old.featureLevel ? raised : ''}`],
    ['brokers', [...image.brokers.keys()].join(', ') || 'none'],
    ['topics', image.topics.size],
    ['users', image.users.size],
    ['ACLs', image.acls.size]
  ])
}

function differencesText({ differences }: RestorePlan): string {
  if (differences.length === 0) return '\nThe inventories match the backup.\n'
  const rows = differences
    .slice(0, DIFFERENCES_SHOWN)
    .map(({ change, partitions, topic }) => [
      topic,
      change,
      partitions === undefined
        ? 'all'
        : partitions.slice(0, PARTITIONS_SHOWN).join(', ') + (partitions.length > PARTITIONS_SHOWN ? ', …' : '')
    ])
  const more = differences.length - rows.length
  return (
    '\nThe inventories show these changes after the backup, which the restored metadata includes:\n' +
    table(['topic', 'change', 'partitions'], rows) +
    (more > 0 ? `and ${more} more (--format json lists all)\n` : '')
  )
}
