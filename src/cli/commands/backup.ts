// `weir cluster backup` and `weir cluster restore`: show the backup in the bucket, and rebuild a cluster from one.

import type { Command } from 'commander'

import { count } from '../../client/diagnosis/wording.ts'
import type { Admin, BackupStatus, RestoreStatus } from '../../client/types.ts'
import { DEAD_JOBS_TOPIC, isReservedName } from '../../metadata/topic-name.ts'
import { EXIT, option, type CommandLine, type CommandRun, type ExitCode } from '../command-run.ts'
import { backupText, restorePlanText } from '../output/bucket-text.ts'
import { startProgress } from '../output/progress-bar.ts'
import { parseBucketUrl } from '../parse-bucket.ts'
import { collectText, parseDuration, parseTime } from '../parse.ts'
import { pollCheck } from '../poll-check.ts'

/** Exceeds remote.storage.timeout.ms, so that the broker can report why the bucket fails. */
const RESTORE_TIMEOUT_MS = 120_000

interface StatusOptions {
  readonly check?: boolean
  readonly wait?: number
}

interface RestoreOptions {
  readonly from: string
  readonly archive?: string
  readonly topic?: readonly string[]
  readonly at?: number
  readonly dryRun?: boolean
  readonly yes?: boolean
}

export function addBackup(cluster: Command, cli: CommandLine): void {
  cluster
    .command('backup')
    .description('inspect the continuous backup in the bucket')
    .command('status')
    .description('show the age of the newest restore point and what it leaves out')
    .option('--check', 'exit with code 4 if the backup is missing, failing or late')
    .option(
      '--wait <duration>',
      'wait up to this long until the backup has everything written so far; implies --check',
      option(parseDuration)
    )
    .action(cli.action(status))
  cluster
    .command('restore')
    .description('rebuild this cluster, which must be empty, from a bucket; run it again to follow its progress')
    .requiredOption('--from <url>', 'remote.storage.url of the old cluster, or a directory on the brokers')
    .option('--topic <name>', 'restore only this topic (repeatable)', option(collectText))
    .option('--at <time>', 'use the newest restore point at or before this time', option(parseTime))
    .option('--archive <id>', 'which cluster to restore, if several have used the URL')
    .option('--dry-run', 'only show what would be restored')
    .option('-y, --yes', 'skip the confirmation prompt')
    .action(cli.action(restore))
}

async function status(run: CommandRun, { check, wait }: StatusOptions): Promise<ExitCode> {
  const startMs = run.io.nowMs()
  const { admin } = await run.connect()
  let askedMs = startMs
  const describe = () => {
    askedMs = run.io.nowMs()
    return admin.describeBackup()
  }
  // Ages are compared, because this machine's clock may differ from the brokers'.
  const isGood = ({ ageMeasured, ageMs, current }: BackupStatus) =>
    current && (wait === undefined || (ageMeasured && ageMs < askedMs - startMs))
  const pending = { code: 'pending', message: 'the next restore point is not complete yet' }
  const found = await pollCheck(run, wait ?? 0, describe, (one) =>
    isGood(one) || one.url === '' ? [] : [...one.problems, pending]
  )
  await run.print(found, () => backupText(found))
  return (check === true || wait !== undefined) && !isGood(found) ? EXIT.checkFailed : EXIT.success
}

async function restore(run: CommandRun, options: RestoreOptions): Promise<ExitCode> {
  const { archive, at, dryRun = false, topic, yes } = options
  const request = { from: parseBucketUrl(options.from), topics: topic, archiveId: archive, atMs: at }
  const { admin } = await run.connect({ timeoutMs: run.timeoutOr(RESTORE_TIMEOUT_MS) })
  const plan = await admin.restoreCluster({ ...request, validateOnly: true })
  const { archiveId, point, state } = await admin.describeRestore()
  if (state === 'done' && archiveId === plan.archiveId && point?.sequence === plan.point.sequence) {
    run.note('this cluster has already been restored from that restore point')
    await run.print({ ...plan, dryRun }, () => 'nothing was changed\n')
    return EXIT.success
  }
  if (dryRun) {
    await run.print({ ...plan, dryRun }, () => `${restorePlanText(plan)}dry run: nothing was changed\n`)
    return EXIT.success
  }
  const topics = count(
    plan.topics.filter(({ name }) => !isReservedName(name) && name !== DEAD_JOBS_TOPIC).length,
    'topic'
  )
  run.io.note(restorePlanText(plan))
  if (!(await run.confirm(`this restores ${topics} into this cluster`, yes))) return EXIT.failure
  // The old cluster may still add restore points, so request the one that was confirmed.
  await admin.restoreCluster({ ...request, archiveId: plan.archiveId, atMs: plan.point.timeMs })
  run.note('the restore continues in the cluster if this command is interrupted')
  await follow(run, admin)
  await run.print({ ...plan, dryRun }, () => `restored ${topics}; run \`weir cluster health\` for what remains to do\n`)
  return EXIT.success
}

async function follow(run: CommandRun, admin: Admin): Promise<void> {
  const { isErrTerminal: terminal, note: write, nowMs } = run.io
  const show = (done: number) => count(done, 'partition')
  const display = await startProgress({ what: 'restored', total: undefined, show, terminal, nowMs, write })
  let shown: string | undefined
  const onProgress = ({ partitions, problems: [problem], restoredPartitions }: RestoreStatus) => {
    display.update(restoredPartitions, `of ${partitions}`)
    if (problem !== undefined && problem.message !== shown) run.note(`waiting: ${problem.message}`)
    shown = problem?.message
  }
  const timeoutMs = run.timeoutOr(Number.MAX_SAFE_INTEGER)
  await admin.waitForRestore({ timeoutMs, onProgress }).finally(() => display.stop())
}
