// `weir schema import`: copies an external registry into the cluster's own, and keeps its ids.

import type { Command } from 'commander'

import { weirError } from '../../lib/base/error-code.ts'
import { printable } from '../../lib/base/printable.ts'
import { count } from '../../client/diagnosis/wording.ts'
import { EXIT, type CommandLine, type CommandRun, type ExitCode } from '../command-run.ts'
import { startProgress, type ProgressDisplay } from '../output/progress-bar.ts'
import { openExternalRegistry } from '../schema/registry-options.ts'

interface ImportOptions {
  readonly from: string
  readonly fromCredentials?: string
  readonly fromCa?: string
  readonly dryRun?: boolean
}

export function addSchemaImport(schema: Command, cli: CommandLine): void {
  schema
    .command('import')
    .description("copy another registry into the cluster's own, with the same ids (exit code 4 if it is incomplete)")
    .requiredOption('--from <url>', 'the source registry, which is only read')
    .option('--from-credentials <file>', 'a file with USER:PASSWORD or "Bearer TOKEN" for the source')
    .option('--from-ca <file>', 'CA certificate of the source')
    .option('--dry-run', 'report what would be imported, and any conflicts, without changing anything')
    .action(cli.action(runImport))
}

async function runImport(run: CommandRun, options: ImportOptions): Promise<ExitCode> {
  const { dryRun = false, from: url, fromCa: caFile, fromCredentials: credentialsFile } = options
  const source = await openExternalRegistry(run, { url, credentialsFile, caFile })
  const { schemas } = await run.connect()
  const { importSchemas } = await import('../../client/schema/import/import-schemas.ts')
  run.note(`reading the schemas of ${source.url}`)
  const result = await withProgress(run, (signal, onProgress) =>
    importSchemas(source, schemas, { dryRun, signal, onProgress })
  )
  const { deleted, imported, levels, problems, subjects, unchanged, warnings } = result
  for (const { message } of warnings) run.note(`warning: ${message}`)
  await run.print(
    { from: source.url, dryRun, ...result },
    () =>
      `${dryRun ? 'would import' : 'imported'} ${count(imported, 'version')} and ${count(levels, 'compatibility level')} ` +
      `from ${count(subjects, 'subject')} (${unchanged} unchanged, ${deleted} soft-deleted)\n` +
      problems.map(({ message }) => `problem: ${printable(message)}\n`).join('')
  )
  if (dryRun) run.note('dry run, nothing was changed')
  return problems.length === 0 ? EXIT.success : EXIT.checkFailed
}

/** An interrupt aborts the signal instead of exiting, so that the importer can restore the modes that it changed. */
async function withProgress<T>(
  run: CommandRun,
  work: (signal: AbortSignal, onProgress: (done: number, total: number) => void) => Promise<T>
): Promise<T> {
  const { isErrTerminal: terminal, nowMs, note: write } = run.io
  const stop = new AbortController()
  const removeHandler = run.io.onInterrupt((signal) => {
    run.note(`received ${signal}, stopping the import`)
    stop.abort(weirError('INVALID_REQUEST', 'the import was interrupted', 'run the command again to resume'))
  })
  let display: Promise<ProgressDisplay> | undefined
  try {
    return await work(stop.signal, (handled, total) => {
      display ??= startProgress({ total, what: 'schema versions', show: String, terminal, nowMs, write })
      void display.then((shown) => shown.update(handled))
    })
  } finally {
    removeHandler()
    ;(await display)?.stop()
  }
}
