// Waits for a verification or a restore, and shows its progress. Only an explicit --timeout limits the wait.

import { bytesText, count } from '../client/diagnosis/wording.ts'
import type { Admin, BackupVerification, RestoreStatus, VerifyBackupOptions } from '../client/types.ts'
import type { CommandRun } from './command-run.ts'
import { startProgress, type ProgressDisplay } from './output/progress-bar.ts'

/** The timeout of one request. It exceeds remote.storage.timeout.ms, so that the broker can report why the bucket fails. */
export const BUCKET_TIMEOUT_MS = 120_000

export async function followVerification(
  run: CommandRun,
  admin: Admin,
  options: VerifyBackupOptions
): Promise<BackupVerification> {
  const display = await startCounting(run, 'verified', 'object')
  return await admin
    .verifyBackup({
      ...options,
      timeoutMs: run.timeoutOr(Number.MAX_SAFE_INTEGER),
      onProgress: ({ bytes, objects }) => display.update(objects, `(${bytesText(bytes)})`)
    })
    .finally(() => display.stop())
}

/** Without `topic`, follows the restore of the cluster. */
export async function followRestore(run: CommandRun, admin: Admin, topic?: string): Promise<void> {
  run.note('the restore continues in the cluster if this command is interrupted')
  const display = await startCounting(run, 'restored', 'partition')
  let shown: string | undefined
  const onProgress = ({ partitions, problems: [problem], restoredPartitions }: RestoreStatus) => {
    display.update(restoredPartitions, `of ${partitions}`)
    if (problem !== undefined && problem.message !== shown) run.note(`waiting: ${problem.message}`)
    shown = problem?.message
  }
  const timeoutMs = run.timeoutOr(Number.MAX_SAFE_INTEGER)
  await admin.waitForRestore({ topic, timeoutMs, onProgress }).finally(() => display.stop())
}

function startCounting({ io }: CommandRun, what: string, unit: string): Promise<ProgressDisplay> {
  const { isErrTerminal: terminal, note: write, nowMs } = io
  return startProgress({ what, total: undefined, show: (done) => count(done, unit), terminal, nowMs, write })
}
