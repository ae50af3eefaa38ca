// Stores the voters that a broker has learned from the active controller. With this file, a restarted broker finds the
// quorum even if every controller in its `controllers` setting has been removed. The file holds one line in the format
// of that setting, and exists only after the quorum's membership has changed. It has no checksum, so its copy in the
// replica state takes precedence.

import { SerialQueue } from '../../src/lib/base/async.ts'
import { BROKER_KEYS, formatValue, parseValue, type NodeAddress } from '../../src/lib/config/keys.ts'
import { ErrorBoundary } from '../../src/lib/error-boundary.ts'
import { DiskError, type Ports } from '../../src/lib/ports.ts'
import { VOTERS_FILE } from '../../src/lib/storage/file-names.ts'
import { writeSmallFile } from '../../src/lib/storage/small-file.ts'
import { readTextOrEmpty } from '../../src/lib/storage/unreadable-file.ts'
import type { LogManager } from '../log/log-manager.ts'

type StateCopy = Pick<LogManager, 'storedVoters' | 'storeVoters'>
type FilePorts = Pick<Ports, 'disk' | 'logger' | 'timers' | 'onInternalError'>

export class VotersFile {
  /** The voters in the file when it was opened. Empty if it was missing or corrupt. */
  readonly loaded: readonly NodeAddress[]
  readonly #ports: FilePorts
  readonly #path: string
  readonly #copy: StateCopy
  readonly #writes = new SerialQueue()
  /** The file's current content, or an empty string if there is no file. */
  #written: string
  #latest: string

  private constructor(ports: FilePorts, path: string, written: string, copy: StateCopy) {
    const text = copy.storedVoters ?? written
    this.#copy = copy
    this.#ports = ports
    this.#path = path
    this.#written = written
    this.#latest = text
    const parsed = parseValue('controllers', BROKER_KEYS.controllers, text.trim())
    const isValid = parsed.ok && text.endsWith('\n')
    if (isValid) copy.storeVoters(text)
    this.loaded = isValid ? (parsed.value as readonly NodeAddress[]) : []
    if (!isValid && text !== '') ports.logger.warn('ignoring corrupt list of voters', { path })
  }

  /** Rejects with DiskError. */
  static async open(ports: FilePorts, dir: string, copy: StateCopy): Promise<VotersFile> {
    const path = `${dir}/${VOTERS_FILE}`
    return new VotersFile(ports, path, (await readTextOrEmpty(ports.disk, path)) ?? '', copy)
  }

  /** Replaces the file, or removes it if `voters` is empty. A disk error is logged, and the next call tries again. */
  save(voters: readonly NodeAddress[]): void {
    const text = voters.length === 0 ? '' : `${formatValue(voters)}\n`
    if (text !== this.#latest) this.#copy.storeVoters(text)
    this.#latest = text
    new ErrorBoundary(this.#ports, { task: 'store voters' }).spawn(this.#writes.run(() => this.#write()))
  }

  close(): Promise<void> {
    return this.#writes.idle()
  }

  async #write(): Promise<void> {
    const { disk, logger } = this.#ports
    const text = this.#latest
    if (text === this.#written) return
    try {
      await (text === '' ? disk.remove(this.#path) : writeSmallFile(disk, this.#path, text))
      this.#written = text
      logger.info('controller quorum changed', { voters: text.trim() })
    } catch (error) {
      if (!(error instanceof DiskError)) throw error
      logger.warn('failed to store the list of voters', { path: this.#path, error: error.message })
    }
  }
}
