// Changes the configuration of a topic or of brokers. Shared by `weir topic alter` and `weir config alter`.

import type { ConfigResource } from '../client/types.ts'
import type { CommandRun } from './command-run.ts'
import { UsageError } from './parse.ts'

export interface SettingChanges {
  readonly set?: Readonly<Record<string, string>>
  readonly unset?: readonly string[]
  readonly dryRun?: boolean
}

export async function alterSettings(
  run: CommandRun,
  { name, scope }: ConfigResource,
  changes: SettingChanges
): Promise<void> {
  const { set = {}, unset = [], dryRun = false } = changes
  if (Object.keys(set).length + unset.length === 0)
    throw new UsageError('nothing to change', 'specify --set or --unset')
  const both = unset.find((key) => Object.hasOwn(set, key))
  if (both !== undefined) throw new UsageError(`cannot both set and unset ${both}`)
  const { admin } = await run.connect()
  await admin.alterConfigs({ scope, name }, { set, unset, validateOnly: dryRun })
  await run.print({ name, set, unset, dryRun }, () =>
    [
      `${dryRun ? 'would change' : 'changed'} ${name === '' ? 'all brokers' : `${scope} ${name}`}`,
      ...Object.entries(set).map(([key, value]) => `  ${key} = ${value}`),
      ...unset.map((key) => `  ${key} = default`),
      ''
    ].join('\n')
  )
}
