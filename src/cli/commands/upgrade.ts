// `weir cluster upgrade`: shows the progress of a rolling upgrade, and finalizes it.

import type { Command } from 'commander'

import { ErrorCode, WeirError } from '../../lib/base/error-code.ts'
import { versionText } from '../../lib/base/release.ts'
import { pendingNodes, unfinishedUpgradeError } from '../../client/admin/upgrade-status.ts'
import type { NodeVersion, UpgradeStatus } from '../../client/types.ts'
import { option, type CommandLine, type CommandRun } from '../command-run.ts'
import { keyValueTable, table } from '../output/table.ts'
import { integer } from '../parse.ts'

interface FinalizeOptions {
  readonly level?: number
  readonly dryRun?: boolean
}

export function addUpgrade(cluster: Command, cli: CommandLine): void {
  const upgrade = cluster.command('upgrade').description('follow and finalize a rolling upgrade')
  upgrade
    .command('status')
    .description('show the feature level of the cluster and the version of every node')
    .action(cli.action(status))
  upgrade
    .command('finalize')
    .description('enable the features of the new release; afterward, nodes can no longer be rolled back')
    .option('--level <n>', 'feature level to finalize (default: the newest)', option(integer(1, 32_767)))
    .option('--dry-run', 'only check that the upgrade can be finalized')
    .action(cli.action(finalize))
}

/** Formats the version of a node for a table. */
export function nodeVersionText({ version }: Pick<NodeVersion, 'version'>): string {
  return version === undefined ? 'unknown' : versionText(version)
}

async function status(run: CommandRun): Promise<void> {
  const { admin } = await run.connect()
  const upgrade = await admin.describeUpgrade()
  await run.print(upgrade, () =>
    [
      keyValueTable([
        ['feature level', upgrade.featureLevel],
        ['upgrade', upgrade.state]
      ]),
      table(
        ['node', 'address', 'version', 'highest level'],
        upgrade.nodes.map((node) => [nameOf(node), node.address, nodeVersionText(node), node.maxFeatureLevel ?? ''])
      ),
      `${nextStep(upgrade)}\n`
    ].join('\n')
  )
}

function nextStep(upgrade: UpgradeStatus): string {
  switch (upgrade.state) {
    case 'finalized':
      return 'there is no upgrade to finalize'
    case 'ready':
      return `every node supports feature level ${upgrade.finalizableLevel}; to enable it, run \`weir cluster upgrade finalize\``
    case 'in-progress':
      return `not upgraded yet, or down: ${pendingNodes(upgrade)}`
  }
}

function nameOf({ kind, id }: NodeVersion): string {
  return `${kind} ${id}`
}

async function finalize(run: CommandRun, { dryRun = false, level }: FinalizeOptions): Promise<void> {
  const { admin } = await run.connect()
  const result = await admin
    .finalizeUpgrade({ validateOnly: dryRun, ...(level === undefined ? {} : { level }) })
    .catch(async (error: unknown) => {
      if (!(error instanceof WeirError) || error.code !== ErrorCode.UNSUPPORTED_VERSION) throw error
      // The request reached a node of release 0.2, which cannot report what is missing.
      throw unfinishedUpgradeError(await admin.describeUpgrade())
    })
  await run.print({ ...result, dryRun }, () => {
    if (result.level === result.previousLevel) return `feature level ${result.level} is already finalized\n`
    return dryRun
      ? `feature level ${result.level} can be finalized; nothing was changed\n`
      : `finalized feature level ${result.level} (previously ${result.previousLevel})\n`
  })
}
