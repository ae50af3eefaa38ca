// `weir log`: dumps, verifies, lists and exports the files of a data directory without connecting to a cluster.

import { statSync } from 'node:fs'
import { resolve } from 'node:path'

import type { Command } from 'commander'

import { printable } from '../../lib/base/printable.ts'
import type { DumpEntry } from '../log/log-dump.ts'
import type { JournalView } from '../log/log-journal.ts'
import type { QuarantineEntry } from '../log/log-quarantine.ts'
import type { StoredState } from '../log/log-stored-state.ts'
import type { PartitionVerdict } from '../log/log-verify.ts'
import { fileError, UsageError } from '../parse.ts'
import { bytesText } from '../output/progress-bar.ts'
import { EXIT, type ExitCode, type CommandRun, type CommandLine } from '../command-run.ts'
import { table } from '../output/table.ts'

const CHUNK_ENTRIES = 500
const CHUNK_CHARS = 64 * 1024

export function addLog(program: Command, cli: CommandLine): void {
  const log = program.command('log').description('inspect and verify data files offline')
  log
    .command('dump')
    .argument('<file...>')
    .description('print the contents of segments, indexes, checkpoints and snapshots, one entry per line')
    .option('--records', 'also print the records in each batch or metadata snapshot')
    .action(cli.action(dump))
  log
    .command('verify')
    .argument('<dir>', 'a partition directory, a broker data directory, or the directory passed to `weir up --data`')
    .description('verify checksums, offsets and indexes; exit with code 4 if a problem is found')
    .action(cli.action(verify))
  log
    .command('inventory')
    .argument('<dir>', 'the data directory of a stopped broker')
    .description('list the replicas of a broker as JSON, for `weir quorum recover --inventory`')
    .action(cli.action(inventory))
  log
    .command('quarantine')
    .argument('<dir>', 'a broker data directory, or the directory passed to `weir up --data`')
    .description('list the log data that recovery, repairs and unclean elections have removed')
    .action(cli.action(quarantine))
  log
    .command('export')
    .argument('<dir>', 'a quarantine entry or a partition directory')
    .description('print the readable records as JSON lines for `weir produce --jsonl`, except aborted ones')
    .option('--unresolved', 'also print the records of transactions whose outcome is unknown')
    .action(cli.action(exportLog))
}

/** Returns a function that reads the journal of a data directory. Consecutive calls for one directory share a read. */
function journalReader(): (dataDir: string) => Promise<JournalView> {
  let last: { readonly dataDir: string; readonly journal: JournalView } | undefined
  return async (dataDir) => {
    const { readJournal } = await import('../log/log-journal.ts')
    if (last?.dataDir !== dataDir) last = { dataDir, journal: await readJournal(dataDir) }
    return last.journal
  }
}

async function dump(run: CommandRun, files: readonly string[], options: { readonly records?: boolean }): Promise<void> {
  const [{ dumpFile }, { fileKind }] = await Promise.all([import('../log/log-dump.ts'), import('../log/log-files.ts')])
  const { patchNotice } = await import('../log/log-journal.ts')
  const journalOf = journalReader()
  const kinds = files.map((file) => {
    const kind = fileKind(file)
    if (kind !== undefined) return [file, kind] as const
    throw new UsageError(
      `cannot determine the file type of ${file} from its name`,
      'expected *.log, *.index, *.timeindex, *.gapindex, *.txnindex, *.snapshot, *-checkpoint, replica-state.N, ' +
        'epoch-journal.N, journal.state, journal.mirror, partition.metadata or meta.properties'
    )
  })
  for (const [file, kind] of kinds) {
    if (!run.json && files.length > 1) await run.io.out(`${file}\n`)
    let lines: string[] = []
    try {
      const journal = kind === 'log' ? await journalOf(resolve(file, '../..')) : undefined
      const patches = journal?.patchesOf(file) ?? []
      if (journal?.problem !== undefined) run.note(`${file}: ${journal.problem}`)
      if (patches.length > 0) run.note(`${file}: ${patchNotice(patches)}`)
      for (const entry of dumpFile(file, kind, options.records === true, patches)) {
        lines.push(run.json ? `${JSON.stringify({ file, ...entry })}\n` : textOf(entry))
        if (entry['problem'] !== undefined) run.note(`${file}: ${String(entry['problem'])}`)
        if (lines.length < CHUNK_ENTRIES) continue
        await run.io.out(lines.join(''))
        lines = []
      }
    } catch (error) {
      throw fileError(file, error)
    }
    await run.io.out(lines.join(''))
  }
}

function textOf({ kind, ...fields }: DumpEntry): string {
  const parts = Object.entries(fields).map(
    ([name, value]) => `${name}=${typeof value === 'object' ? JSON.stringify(value) : printable(String(value))}`
  )
  return `${kind === 'record' ? '  ' : ''}${kind} ${parts.join(' ')}\n`
}

async function verify(run: CommandRun, dir: string): Promise<ExitCode> {
  const { partitionDirs, verifyPartition } = await import('../log/log-verify.ts')
  const { readStoredState } = await import('../log/log-stored-state.ts')
  const journalOf = journalReader()
  const states = new Map<string, StoredState>()
  const partitions: PartitionVerdict[] = []
  try {
    if (!statSync(dir).isDirectory())
      throw new UsageError(`${dir} is not a directory`, 'use `weir log dump` to inspect a single file')
    for (const partition of partitionDirs(dir)) {
      const dataDir = resolve(partition, '..')
      if (!states.has(dataDir)) states.set(dataDir, readStoredState(dataDir))
      partitions.push(verifyPartition(partition, await journalOf(dataDir), states.get(dataDir)))
    }
  } catch (error) {
    throw fileError(dir, error)
  }
  if (partitions.length === 0) throw new UsageError(`no log segments found in ${dir}`)
  const problems = partitions.reduce((sum, partition) => sum + partition.problems.length, 0)
  const verdict = problems === 0 ? 'green' : 'red'
  await run.print({ verdict, dir, problems, partitions }, () => verdictText(partitions, verdict))
  return verdict === 'green' ? EXIT.success : EXIT.checkFailed
}

async function inventory(run: CommandRun, dir: string): Promise<void> {
  const { takeInventory } = await import('../log/log-inventory.ts')
  let found: object
  try {
    const warn = (text: string) => {
      run.note(`warning: ${text}`)
    }
    const journal = await journalReader()(dir)
    if (journal.problem !== undefined) warn(journal.problem)
    found = takeInventory(dir, warn, journal)
  } catch (error) {
    throw fileError(dir, error)
  }
  await run.io.out(`${JSON.stringify(found)}\n`)
}

async function quarantine(run: CommandRun, dir: string): Promise<void> {
  const { quarantineEntries } = await import('../log/log-quarantine.ts')
  let entries: readonly QuarantineEntry[]
  try {
    entries = quarantineEntries(dir)
  } catch (error) {
    throw fileError(dir, error)
  }
  await run.print({ entries }, () => (entries.length === 0 ? `no quarantined data in ${dir}\n` : entriesText(entries)))
}

function entriesText(entries: readonly QuarantineEntry[]): string {
  return table(
    ['entry', 'created', 'offsets', 'size', 'reason'],
    entries.map(({ bytes, createdMs, fromOffset, path, reason, toOffset }) => [
      path,
      new Date(createdMs).toISOString(),
      `${fromOffset ?? '?'} to ${toOffset === undefined ? '?' : toOffset - 1}`,
      bytesText(bytes),
      reason
    ])
  )
}

async function exportLog(run: CommandRun, dir: string, options: { readonly unresolved?: boolean }): Promise<void> {
  const { exportRecords } = await import('../log/log-export.ts')
  const note = (text: string) => {
    run.note(text)
  }
  let chunk = ''
  try {
    const journal = await journalReader()(resolve(dir, '..'))
    if (journal.problem !== undefined) note(`warning: ${journal.problem}`)
    for (const line of exportRecords(dir, { journal, note, unresolved: options.unresolved === true })) {
      chunk += `${line}\n`
      if (chunk.length < CHUNK_CHARS) continue
      await run.io.out(chunk)
      chunk = ''
    }
  } catch (error) {
    throw fileError(dir, error)
  }
  await run.io.out(chunk)
}

function verdictText(partitions: readonly PartitionVerdict[], verdict: string): string {
  return (
    table(
      ['directory', 'segments', 'batches', 'records', 'size', 'first', 'end', 'verdict'],
      partitions.map((partition) => [
        partition.dir,
        partition.segments,
        partition.batches,
        partition.records,
        bytesText(partition.bytes),
        partition.startOffset,
        partition.endOffset,
        partition.problems.length === 0 ? 'green' : 'red'
      ])
    ) +
    partitions
      .flatMap(({ dir, problems, warnings }) => [
        ...problems.map((problem) => `${dir}: ${problem}\n`),
        ...warnings.map((warning) => `${dir}: warning: ${warning}\n`)
      ])
      .join('') +
    `verdict: ${verdict}\n`
  )
}
