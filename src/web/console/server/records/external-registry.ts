// Opens the external schema registry that a broker's settings name.

import { readFileSync, statSync } from 'node:fs'

import { weirError } from '../../../../lib/base/error-code.ts'
import {
  CREDENTIALS_BYTES_MAX,
  CREDENTIALS_FORM,
  parseCredentials,
  type RegistryCredentials
} from '../../../../client/schema/credentials-file.ts'
import { externalRegistry } from '../../../../client/schema/external-registry.ts'
import type { ExternalRegistry } from '../../../../client/schema/registry-types.ts'
import type { RegistrySettings } from '../../messages.ts'

/** During an outage, records appear raw after this time. */
const TIMEOUT_MS = 5_000
const SETTING = 'schema.registry.credentials.file'

/** Throws a WeirError if a setting or a file is invalid. */
export function openExternalRegistry({ caFile, credentialsFile, url }: RegistrySettings): ExternalRegistry {
  return externalRegistry({
    url,
    timeoutMs: TIMEOUT_MS,
    ...(credentialsFile !== '' && readCredentials(credentialsFile)),
    ...(caFile !== '' && { tls: { ca: caFile } })
  })
}

/** Every user of the console can see these errors, so they never quote the file. */
function readCredentials(file: string): RegistryCredentials {
  try {
    const stats = statSync(file)
    const credentials =
      stats.isFile() && stats.size <= CREDENTIALS_BYTES_MAX && parseCredentials(readFileSync(file, 'utf8'))
    if (credentials) return credentials
  } catch (error) {
    throw weirError('INVALID_CONFIG', `cannot read ${SETTING} (${(error as NodeJS.ErrnoException).code})`)
  }
  throw weirError(
    'INVALID_CONFIG',
    `invalid ${SETTING}: expected ${CREDENTIALS_FORM}, at most ${CREDENTIALS_BYTES_MAX} bytes`
  )
}
