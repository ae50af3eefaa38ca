// Reads the client file that `weir secure init` writes. It contains the cluster address and the client's credentials:
//
//   { "bootstrap": ["host:7201"], "tls": { "ca": "ca.pem", "cert": "admin.pem" } }
//
// A client with `user` and `password` does not need a certificate.

import { readFileSync } from 'node:fs'
import { dirname, resolve } from 'node:path'

import { weirError } from '../base/error-code.ts'
import { redactJsonError } from '../base/secrets.ts'
import { decodeTextFile } from '../base/text-file.ts'

/** Paths of PEM files. */
export interface ClientTls {
  /** The CAs that issue the nodes' certificates. Default: the CAs that Node.js trusts. */
  readonly ca?: string
  /** The certificate of this client. */
  readonly cert?: string
  /** The private key of the certificate. Default: read from the `cert` file. */
  readonly key?: string
}

export interface ClientFile {
  readonly bootstrap: readonly string[]
  readonly tls?: ClientTls
  readonly user?: string
  readonly password?: string
  /** An external schema registry, which the command line uses instead of the cluster's own. */
  readonly schemaRegistry?: {
    readonly url: string
    readonly user?: string
    readonly password?: string
    readonly token?: string
    readonly tls?: ClientTls
  }
}

/**
 * Reads a client file. Relative paths in the file are resolved against the file's directory. Throws WeirError
 * INVALID_CONFIG if the file is invalid.
 */
export function readClientFile(file: string): ClientFile {
  const found = readJson(file)
  const fault = validate(found)
  if (fault !== undefined) {
    throw weirError('INVALID_CONFIG', `${file}: ${fault}`, 'expected { "bootstrap": ["host:port"] }')
  }
  const content = resolveTlsPaths(found as ClientFile, file)
  const { schemaRegistry } = content
  return schemaRegistry === undefined ? content : { ...content, schemaRegistry: resolveTlsPaths(schemaRegistry, file) }
}

function resolveTlsPaths<T extends { readonly tls?: ClientTls }>(settings: T, file: string): T {
  if (settings.tls === undefined) return settings
  const absolute = Object.entries(settings.tls).map(([name, path]) => [name, resolve(dirname(file), path as string)])
  return { ...settings, tls: Object.fromEntries(absolute) as ClientTls }
}

function readJson(file: string): unknown {
  try {
    return JSON.parse(decodeTextFile(readFileSync(file)))
  } catch (error) {
    throw weirError(
      'INVALID_CONFIG',
      `cannot read client file ${file}: ${redactJsonError(error as Error)}`,
      'check the path, or run `weir secure client DIR NAME` to create one'
    )
  }
}

function validate(found: unknown): string | undefined {
  if (typeof found !== 'object' || found === null) return 'the content must be a JSON object'
  const {
    bootstrap,
    password = '',
    schemaRegistry,
    tls = {},
    user = '',
    ...unknown
  } = found as Readonly<Record<string, unknown>>
  const [name] = Object.keys(unknown)
  if (name !== undefined) return `unknown field ${name}`
  if (!Array.isArray(bootstrap) || bootstrap.length === 0 || !bootstrap.every((one) => typeof one === 'string')) {
    return 'bootstrap must be a list of addresses'
  }
  if (typeof user !== 'string' || typeof password !== 'string') return 'user and password must be strings'
  const registryFault = schemaRegistry === undefined ? undefined : validateRegistry(schemaRegistry)
  return registryFault === undefined ? validateTls(tls) : `schemaRegistry: ${registryFault}`
}

function validateRegistry(found: unknown): string | undefined {
  const { tls = {}, url, ...credentials } = (found ?? {}) as Readonly<Record<string, unknown>>
  if (typeof url !== 'string') return 'expected an object with a url'
  for (const [name, value] of Object.entries(credentials)) {
    if (!['user', 'password', 'token'].includes(name))
      return `unknown field ${name}: expected url, user, password, token or tls`
    if (typeof value !== 'string') return `${name} must be a string`
  }
  return validateTls(tls)
}

function validateTls(tls: unknown): string | undefined {
  if (typeof tls !== 'object' || tls === null) return 'tls must be an object'
  const invalid = Object.entries(tls).find(
    ([field, path]) => !['ca', 'cert', 'key'].includes(field) || typeof path !== 'string' || path === ''
  )
  if (invalid === undefined) return undefined
  return ['ca', 'cert', 'key'].includes(invalid[0])
    ? `tls.${invalid[0]} must be a path`
    : `tls.${invalid[0]} is not a known field: expected ca, cert or key`
}
