// `weir quota`: how much users, client ids and addresses may use.

import type { Command } from 'commander'

import type { QuotaEntity } from '../../client/admin/access-types.ts'
import type { CommandLine, CommandRun } from '../command-run.ts'
import { UsageError } from '../parse.ts'
import { table } from '../output/table.ts'

interface SetOptions extends QuotaEntity {
  readonly produce?: string
  readonly consume?: string
  readonly requests?: string
  readonly mutations?: string
  readonly connections?: string
}

/** Kafka's name of each option. */
const KEYS = {
  produce: 'producer_byte_rate',
  consume: 'consumer_byte_rate',
  requests: 'request_percentage',
  mutations: 'controller_mutation_rate',
  connections: 'connection_creation_rate'
} as const
const NONE = 'none'

export function addQuota(program: Command, cli: CommandLine): void {
  const quota = program.command('quota').description('how much users and clients may use')
  quota.command('list').description('all quotas').action(cli.action(list))
  quota
    .command('set')
    .description(
      'set limits for a user, a client id, both together, or an address; * for all ' +
        'without a quota of their own; `none` removes a limit'
    )
    .option('--user <name>', 'of the user')
    .option('--client-id <id>', 'of the client')
    .option('--ip <address>', 'of clients')
    .option('--produce <bytes>', 'a second')
    .option('--consume <bytes>', 'a second')
    .option('--requests <percent>', 'of the time of a broker, for Kafka clients')
    .option('--mutations <n>', 'partitions created or deleted in a second')
    .option('--connections <n>', 'new Kafka connections a second, with --ip')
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

async function set(run: CommandRun, options: SetOptions): Promise<void> {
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
  if (Object.keys(entity).length === 0) throw new UsageError('whose quota?', 'give --user, --client-id or --ip')
  if (Object.keys(limits).length === 0) {
    throw new UsageError(
      'which limit?',
      `give one of ${Object.keys(KEYS)
        .map((name) => `--${name}`)
        .join(', ')}`
    )
  }
  await (await run.connect()).admin.setQuota(entity, limits)
  await run.print({ entity, limits }, () => 'the quota is set\n')
}

function limitOf(option: string, text: string): number {
  const value = /^\d{1,16}(\.\d{1,3})?$/.test(text) ? Number(text) : NaN
  if (value > 0) return value
  throw new UsageError(`--${option} ${text}: a number above 0, or ${NONE}`)
}
