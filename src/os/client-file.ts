// The file in which a client finds the cluster and its own certificate, as `weir secure init` writes it:
//
//   { "bootstrap": ["host:7201"], "tls": { "ca": "ca.pem", "cert": "admin.pem" } }
//
// With `user` and `password` it needs no certificate.

import { readFileSync } from 'node:fs'
import { dirname, resolve } from 'node:path'

import { weirError } from '../base/error-code.ts'

/** Paths of PEM files. */
export interface ClientTls {
  /** The authorities from which nodes have their certificates. Default: those that Node.js trusts. */
  readonly ca?: string
  /** The certificate of this client. */
  readonly cert?: string
  /** Its private key. Default: in the same file. */
  readonly key?: string
}

export interface ClientFile {
  readonly bootstrap: readonly string[]
  readonly tls?: ClientTls
  readonly user?: string
  readonly password?: string
}

/** Its paths are relative to the file. Throws WeirError INVALID_CONFIG when it cannot be read or used. */
export function readClientFile(file: string): ClientFile {
  const found = parsed(file)
  const fault = faultOf(found)
  if (fault !== undefined) {
    throw weirError('INVALID_CONFIG', `${file}: ${fault}`, 'expected { "bootstrap": ["host:port"] }')
  }
  const { tls, ...others } = found as ClientFile
  if (tls === undefined) return others
  const absolute = Object.entries(tls).map(([name, path]) => [name, resolve(dirname(file), path as string)])
  return { ...others, tls: Object.fromEntries(absolute) as ClientTls }
}

function parsed(file: string): unknown {
  try {
    return JSON.parse(readFileSync(file, 'utf8').replace(/^\uFEFF/, ''))
  } catch (error) {
    throw weirError(
      'INVALID_CONFIG',
      `the client file ${file} cannot be used: ${(error as Error).message}`,
      '`weir secure init` writes one'
    )
  }
}

function faultOf(found: unknown): string | undefined {
  if (typeof found !== 'object' || found === null) return 'it is no object'
  const { bootstrap, password = '', tls = {}, user = '', ...unknown } = found as Readonly<Record<string, unknown>>
  const [name] = Object.keys(unknown)
  if (name !== undefined) return `unknown field ${name}`
  if (!Array.isArray(bootstrap) || bootstrap.length === 0 || !bootstrap.every((one) => typeof one === 'string')) {
    return 'bootstrap must be a list of addresses'
  }
  if (typeof user !== 'string' || typeof password !== 'string') return 'user and password must be texts'
  if (typeof tls !== 'object' || tls === null) return 'tls must be an object'
  const wrong = Object.entries(tls).find(
    ([field, path]) => !['ca', 'cert', 'key'].includes(field) || typeof path !== 'string' || path === ''
  )
  return wrong === undefined ? undefined : `tls.${wrong[0]}: only the paths ca, cert and key are known`
}
