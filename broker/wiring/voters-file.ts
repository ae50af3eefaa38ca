// Stores the voters that a broker has learned from the active controller. With this file, a restarted broker finds the
// quorum even if every controller in its `controllers` setting has been removed. The file holds one line in the format
// of that setting, and exists only after the quorum's membership has changed.

import { SerialQueue } from '../../src/base/async.ts'
import { BROKER_KEYS, formatValue, parseValue, type NodeAddress } from '../../src/config/keys.ts'
import { ErrorBoundary } from '../../src/error-boundary.ts'
import { DiskError, type Ports } from '../../src/ports.ts'
import { VOTERS_FILE } from '../../src/storage/file-names.ts'
import { readSmallFile, writeSmallFile } from '../../src/storage/small-file.ts'

type FilePorts = Pick<Ports, 'disk' | 'logger' | 'timers' | 'onInternalError'>

export class VotersFile {
  /** The voters in the file when it was opened. Empty if it was missing or corrupt. */
  readonly loaded: readonly NodeAddress[]
  readonly #ports: FilePorts
  readonly #path: string
  readonly #writes = new SerialQueue()
  /** The file's current content, or an empty string if there is no file. */
  #written: string
  #latest: string

  private constructor(ports: FilePorts, path: string, text: string) {
    this.#ports = ports
    this.#path = path
    this.#written = this.#latest = text
    const parsed = parseValue('controllers', BROKER_KEYS.controllers, text.trim())
    const isValid = parsed.ok && text.endsWith('\n')
    this.loaded = isValid ? (parsed.value as readonly NodeAddress[]) : []
    if (!isValid && text !== '') ports.logger.warn('ignoring corrupt list of voters', { path })
  }

  /** Rejects with DiskError if the file exists but cannot be read. */
  static async open(ports: FilePorts, dir: string): Promise<VotersFile> {
    const path = `${dir}/${VOTERS_FILE}`
    return new VotersFile(ports, path, (await readSmallFile(ports.disk, path)) ?? '')
  }

  /** Replaces the file, or removes it if `voters` is empty. A disk error is logged, and the next call tries again. */
  save(voters: readonly NodeAddress[]): void {
    this.#latest = voters.length === 0 ? '' : `${formatValue(voters)}\n`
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
