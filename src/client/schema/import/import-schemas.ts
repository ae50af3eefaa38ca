// Copies one schema registry into another, which is in IMPORT mode only while versions are added.

import { deferred, noop } from '../../../lib/base/async.ts'
import { weirError } from '../../../lib/base/error-code.ts'
import { SchemaRegistryError } from '../registry-error.ts'
import type { SchemaRegistry } from '../registry-types.ts'
import { copyConfigs } from './copy-configs.ts'
import { CopyRun } from './copy-run.ts'
import { copyVersions } from './copy-versions.ts'
import type { ImportOptions, ImportResult } from './import-types.ts'

export type { ImportOptions, ImportProblem, ImportResult } from './import-types.ts'

/**
 * Copies all versions with their ids and numbers, including soft-deleted ones, and the compatibility levels. It only
 * reads the source, and never replaces a schema of the target. Run it again to continue or to copy later changes.
 * Rejects if a registry is unavailable, or if the target's mode cannot be changed.
 */
export async function importSchemas(
  source: SchemaRegistry,
  target: SchemaRegistry,
  options: ImportOptions = {}
): Promise<ImportResult> {
  const { signal } = options
  const mode = await target.getMode()
  const state = { isImporting: mode === 'IMPORT', modeChange: Promise.resolve() }
  const prepareTarget = async () => {
    signal?.throwIfAborted()
    if (state.isImporting) return
    // A request that fails without a response may still have changed the mode.
    state.isImporting = true
    state.modeChange = target.setMode('IMPORT', { force: true }).catch((error: unknown) => {
      if (!(error instanceof SchemaRegistryError) || error.status >= 500) throw error
      state.isImporting = false
      const { hint, message } = error.fault()
      throw weirError(error.name, `cannot put the target into IMPORT mode: ${message}`, hint)
    })
    await state.modeChange
  }
  const run = new CopyRun({ ...options, source, target, isReplica: false, prepareTarget })
  // Clients cannot register until the mode is restored, so an interruption does not wait for a source that hangs.
  const aborted = deferred<undefined>()
  const onAbort = () => aborted.resolve(undefined)
  signal?.addEventListener('abort', onAbort)
  try {
    await Promise.race([copyVersions(run).then((copied) => copyConfigs(run, copied)), aborted.promise])
    signal?.throwIfAborted()
  } finally {
    signal?.removeEventListener('abort', onAbort)
    await state.modeChange.catch(noop)
    if (state.isImporting && mode !== 'IMPORT') await target.setMode(mode)
  }
  if (mode === 'IMPORT') {
    const text = 'the target was already in IMPORT mode, as after an import that was killed'
    run.warn(
      'mode',
      { subject: '' },
      `${text}; run \`weir schema config --mode READWRITE\` so that clients can register schemas`
    )
  }
  return run.result
}
