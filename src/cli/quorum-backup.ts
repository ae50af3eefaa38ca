// Implements `weir quorum backup`, which downloads the cluster's metadata, verifies it, and writes it to a file or
// to stdout.

import { stat } from 'node:fs/promises'

import { decodeBackup } from '../../controller/quorum/quorum-restore.ts'
import { isStdout, writeOutputFile } from '../lib/os/output-file.ts'
import type { CommandRun } from './command-run.ts'
import { bytesText, startProgress } from './output/progress-bar.ts'
import { UsageError } from './parse.ts'

export async function backup(run: CommandRun, file: string): Promise<void> {
  const isStreamed = isStdout(file)
  if (isStreamed && run.io.isOutTerminal) {
    throw new UsageError('a backup is binary and contains credentials', 'redirect stdout to a file or a pipe')
  }
  if (!isStreamed && (await stat(file).catch(() => undefined))?.isDirectory() === true) {
    throw new UsageError(`${file} is a directory`, 'specify the name of the backup file')
  }
  const { admin } = await run.connect()
  const { isErrTerminal: terminal, note: write, nowMs } = run.io
  const progress = await startProgress({ total: undefined, what: 'backup', show: bytesText, terminal, nowMs, write })
  const { data, ...taken } = await admin.backupQuorum({
    onProgress: (bytes, totalBytes) => {
      progress.update(bytes, `of ${bytesText(totalBytes)}`)
    }
  })
  progress.stop()
  const { image } = decodeBackup(data, 'the downloaded backup')
  if (isStreamed) await run.io.out(data, 'mustBeRead')
  else writeOutputFile(file, data, { isSecret: true, ifExists: 'replace' })
  const counts = { brokers: image.brokers.size, topics: image.topics.size, users: image.users.size }
  const document = { file, bytes: data.length, ...taken, featureLevel: image.featureLevel, ...counts }
  const text =
    `wrote the metadata of cluster ${taken.clusterId} at offset ${taken.metadataOffset} to ${isStreamed ? 'stdout' : file} ` +
    `(${bytesText(data.length)}; brokers: ${counts.brokers}, topics: ${counts.topics}, users: ${counts.users})`
  if (isStreamed) run.note(run.json ? JSON.stringify(document) : text)
  else await run.print(document, () => `${text}\n`)
}
