// Reads the journal state that the previous process left. An outdated state would let a replay overwrite newer bytes, so
// from feature level 3 on the state file has a duplicate.

import { DiskError, type Disk, type Logger } from '../../../src/lib/ports.ts'
import { JOURNAL_FILES, JOURNAL_STATE_FILES } from '../../../src/lib/storage/file-names.ts'
import {
  decodeJournalState,
  FRAME_HEADER_BYTES,
  newestJournalState,
  type JournalState
} from '../../../src/lib/storage/journal-format.ts'
import { tryRead } from '../../../src/lib/storage/unreadable-file.ts'
import { readDuplicated } from '../directory/duplicated-file.ts'

export function stateFileNames(isDuplicated: boolean): readonly string[] {
  return JOURNAL_STATE_FILES.slice(0, isDuplicated ? 2 : 1)
}

/**
 * Without a state, no entry is known to be safe to replay. `problem` is set if live entries may be lost. Rejects with
 * DiskError.
 */
export async function readJournalState(
  deps: { readonly dir: string; readonly disk: Disk; readonly logger: Logger },
  isDuplicated: boolean
): Promise<{ readonly state: JournalState | undefined; readonly problem: string | undefined }> {
  const { dir, disk, logger } = deps
  const { problems, valid } = await readDuplicated(deps, stateFileNames(isDuplicated), decodeJournalState)
  const heads = valid.length > 1 ? await Promise.all(JOURNAL_FILES.map((name) => readHead(disk, `${dir}/${name}`))) : []
  const state = newestJournalState(valid, heads)
  if (state === undefined) return { state, problem: problems[0] }
  for (const reason of problems) logger.error('ignoring an unusable copy of the journal state', { reason })
  const first = JOURNAL_FILES[state.firstFile]!
  return { state, problem: (await disk.exists(`${dir}/${first}`)) ? undefined : `${first} is missing` }
}

async function readHead(disk: Disk, path: string): Promise<Uint8Array> {
  const head = new Uint8Array(FRAME_HEADER_BYTES)
  if (!(await disk.exists(path))) return head
  const result = await tryRead(async () => {
    const file = disk.openNow(path)
    try {
      await file.read(head, 0)
    } finally {
      await file.close()
    }
  })
  return result instanceof DiskError ? head.fill(0) : head
}
