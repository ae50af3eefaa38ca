// Changes the configuration of a topic, a group or brokers. Shared by `weir topic alter` and `weir config alter`.

import { WeirError } from '../lib/base/error-code.ts'
import { affectsRetention } from '../client/admin/retention-preview.ts'
import type { Admin, ConfigChange, ConfigResource, RetentionPreview } from '../client/types.ts'
import type { CommandRun } from './command-run.ts'
import { retentionText } from './output/retention-text.ts'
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
  const preview = await tryPreview(admin, { scope, name }, { set, unset })
  const warnings: string[] = []
  await admin.alterConfigs(
    { scope, name },
    { set, unset, validateOnly: dryRun, onWarning: (message) => warnings.push(message) }
  )
  const retention = preview === undefined || preview instanceof WeirError ? {} : { retention: preview }
  await run.print({ name, set, unset, dryRun, ...retention, ...(warnings.length > 0 && { warnings }) }, () =>
    [
      `${dryRun ? 'would change' : 'changed'} ${name === '' ? 'all brokers' : `${scope} ${name}`}`,
      ...Object.entries(set).map(([key, value]) => `  ${key} = ${value}`),
      ...unset.map((key) => `  ${key} = default`),
      ''
    ].join('\n')
  )
  if (!run.json) for (const message of warnings) run.io.note(`warning: ${message}\n`)
  // Scripts may parse the text on stdout, and cannot answer a prompt.
  if (preview instanceof WeirError) run.io.note(`cannot tell what this change deletes: ${preview.message}\n`)
  else if (preview !== undefined && !run.json)
    run.io.note(retentionText(preview, dryRun, causeOf([...Object.keys(set), ...unset])))
}

function causeOf(keys: readonly string[]): string {
  if (keys.some((key) => key.startsWith('remote.') && affectsRetention(key))) return 'this change'
  return keys.includes('queue.hold.enable') ? 'the retention' : 'the shorter retention'
}

/** Returns undefined if the change does not concern retention. An error is returned, so that it prevents no change. */
async function tryPreview(
  admin: Admin,
  resource: ConfigResource,
  change: Required<Pick<ConfigChange, 'set' | 'unset'>>
): Promise<RetentionPreview | WeirError | undefined> {
  if (![...Object.keys(change.set), ...change.unset].some(affectsRetention)) return undefined
  try {
    return await admin.previewRetention(resource, change)
  } catch (error) {
    if (error instanceof WeirError) return error
    throw error
  }
}
