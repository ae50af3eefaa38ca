// Stores the ids of the topics that have jobs but could not be marked, one per line. Without this file, a broker that
// restarts before a controller returns would treat them as plain topics. It exists only until they are marked.

import { SerialQueue } from '../../../../src/lib/base/async.ts'
import { DiskError, type Ports } from '../../../../src/lib/ports.ts'
import { PENDING_MARKS_FILE } from '../../../../src/lib/storage/file-names.ts'
import { writeSmallFile } from '../../../../src/lib/storage/small-file.ts'
import { readTextOrEmpty } from '../../../../src/lib/storage/unreadable-file.ts'
import type { PendingMarks } from './job-topic-marker.ts'

type FilePorts = Pick<Ports, 'disk' | 'logger'>

/** Rejects with DiskError. */
export async function openPendingMarks({ disk, logger }: FilePorts, dir: string): Promise<PendingMarks> {
  const path = `${dir}/${PENDING_MARKS_FILE}`
  const writes = new SerialQueue()
  let written = (await readTextOrEmpty(disk, path)) ?? ''
  const write = async (text: string) => {
    if (text === written) return
    try {
      await (text === '' ? disk.remove(path) : writeSmallFile(disk, path, text))
      written = text
    } catch (error) {
      if (!(error instanceof DiskError)) throw error
      logger.warn('failed to store the list of unmarked topics with jobs', { path, error: error.message })
    }
  }
  return {
    loaded: written.split('\n').filter((line) => line !== ''),
    save: (topicIds) => writes.run(() => write(topicIds.join('\n')))
  }
}
