// `weir quota`: lists and sets quotas for users, client ids and IP addresses.

import type { Command } from 'commander'

import type { QuotaEntity } from '../../client/admin/access-types.ts'
import type { CommandLine, CommandRun } from '../command-run.ts'
import { UsageError } from '../parse.ts'
import { table } from '../output/table.ts'

interface QuotaSetOptions extends QuotaEntity {
  readonly produce?: string
  readonly consume?: string
  readonly requests?: string
  readonly mutations?: string
  readonly connections?: string
}

/** Maps each command-line option to Kafka's quota key. */
const KEYS = {
  produce: 'producer_byte_rate',
  consume: 'consumer_byte_rate',
  requests: 'request_percentage',
  mutations: 'controller_mutation_rate',
  connections: 'connection_creation_rate'
} as const
const NONE = 'none'

export function addQuota(program: Command, cli: CommandLine): void {
  const quota = program.command('quota').description('manage client quotas')
  quota.command('list').description('list quotas').action(cli.action(list))
  quota
    .command('set')
    .description(
      'set quotas for a user, a client id, a combination of the two, or an IP address; ' +
        'use the name * to set a default quota, and the value `none` to remove a limit'
    )
    .option('--user <name>', 'user name')
    .option('--client-id <id>', 'client id')
    .option('--ip <address>', 'client IP address')
    .option('--produce <bytes>', 'produce limit in bytes per second')
    .option('--consume <bytes>', 'consume limit in bytes per second')
    .option(
      '--requests <percent>',
      'limit on request processing time, as a percentage of broker time (Kafka clients only)'
    )
    .option('--mutations <n>', 'limit on partitions created or deleted per second')
    .option('--connections <n>', 'limit on new Kafka connections per second (requires --ip)')
    .action(cli.action(set))
}

async function list(run: CommandRun): Promise<void> {
  const quotas = await (await run.connect()).admin.listQuotas()
  const name = (value: string | null | undefined) => (value === null ? '*' : value)
  await run.print({ quotas }, () =>
    table(
      ['user', 'client id', 'address', ...Object.keys(KEYS)],
      quotas.map(({ entity, limits }) => [
        name(entity.user),
        name(entity.clientId),
        name(entity.ip),
        ...Object.values(KEYS).map((key) => limits[key])
      ])
    )
  )
}

async function set(run: CommandRun, options: QuotaSetOptions): Promise<void> {
  const entity = Object.fromEntries(
    (['user', 'clientId', 'ip'] as const).flatMap((part) => {
      const given = options[part]
      return given === undefined ? [] : [[part, given === '*' ? null : given]]
    })
  ) as QuotaEntity
  const limits = Object.fromEntries(
    Object.entries(KEYS).flatMap(([option, key]) => {
      const given = options[option as keyof typeof KEYS]
      return given === undefined ? [] : [[key, given === NONE ? null : limitOf(option, given)]]
    })
  )
  if (Object.keys(entity).length === 0)
    throw new UsageError('no quota entity specified', 'specify --user, --client-id or --ip')
  if (Object.keys(limits).length === 0) {
    throw new UsageError(
      'no limit specified',
      `specify at least one of ${Object.keys(KEYS)
        .map((name) => `--${name}`)
        .join(', ')}`
    )
  }
  await (await run.connect()).admin.setQuota(entity, limits)
  await run.print({ entity, limits }, () => 'quota updated\n')
}

function limitOf(option: string, text: string): number {
  const value = /^\d{1,16}(\.\d{1,3})?$/.test(text) ? Number(text) : NaN
  if (value > 0) return value
  throw new UsageError(`invalid value "${text}" for --${option}: expected a positive number or ${NONE}`)
}
