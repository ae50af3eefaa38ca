// Parses a file with the credentials for an external registry.

import type { ExternalRegistryOptions } from './registry-types.ts'

export const CREDENTIALS_BYTES_MAX = 64 * 1024
export const CREDENTIALS_FORM = 'one line with USER:PASSWORD or "Bearer TOKEN"'

export type RegistryCredentials = Pick<ExternalRegistryOptions, 'user' | 'password' | 'token'>

/** Returns undefined if the text is invalid. */
export function parseCredentials(text: string): RegistryCredentials | undefined {
  const [, token, user, password] = /^\uFEFF?(?:Bearer (\S+)|([^:\r\n]+):(.*))[\r\n]*$/.exec(text) ?? []
  if (token !== undefined) return { token }
  return user === undefined ? undefined : { user, password }
}
