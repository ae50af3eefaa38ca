// Loads the certificate and trusted CAs of a node or client from PEM files. New connections use the current content of
// the files, so certificates can be renewed without a restart.

import { X509Certificate } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { createSecureContext, DEFAULT_CIPHERS, type SecureContext, type SecureContextOptions } from 'node:tls'

import { noop } from '../base/async.ts'
import { weirError, WeirError } from '../base/error-code.ts'
import type { ClientTls } from './client-file.ts'

/** The paths of the PEM files. An empty path means that the file is not used. */
export interface CertificateFiles {
  /** The certificate, followed by any intermediate certificates. */
  readonly cert: string
  /** The certificate's private key. This may be the same file as `cert`. */
  readonly key: string
  /** The trusted CAs. If empty, the default CAs of Node.js are used. */
  readonly ca: string
  /** The certificate revocation lists (CRLs). */
  readonly crl: string
}

type Pem = { readonly [Name in keyof CertificateFiles]: Buffer | undefined }

/** The content of the files when they were last loaded. */
export interface LoadedCertificates {
  readonly pem: Pem
  readonly context: SecureContext
  /** When the local certificate expires, in ms since the Unix epoch. */
  readonly expiresMs: number
}

const DAY_MS = 24 * 3600 * 1000
/** How long the loaded files are used before they are checked for changes. */
const AGE_MAX_MS = 1_000

export class Certificates {
  readonly #files: CertificateFiles
  readonly #onFault: (reason: string) => void
  #loaded: LoadedCertificates
  #readAtMs = performance.now()
  #fault = ''

  /**
   * Loads the files, or throws WeirError INVALID_CONFIG. If a later reload fails, `onFault` is called and the previous
   * certificates remain in use.
   */
  constructor(files: CertificateFiles, onFault: (reason: string) => void = noop) {
    this.#files = files
    this.#onFault = onFault
    this.#loaded = load(files, read(files))
    if (this.daysLeft < 0) throw weirError('INVALID_CONFIG', `the certificate in ${files.cert} has expired`, 'renew it')
  }

  /** The number of whole days until the local certificate expires, or Infinity if there is none. */
  get daysLeft(): number {
    return Math.floor((this.current.expiresMs - Date.now()) / DAY_MS)
  }

  get current(): LoadedCertificates {
    const nowMs = performance.now()
    if (nowMs - this.#readAtMs >= AGE_MAX_MS) {
      this.#readAtMs = nowMs
      this.#refresh()
    }
    return this.#loaded
  }

  #refresh(): void {
    let fault = ''
    try {
      const pem = read(this.#files)
      if (!isSame(pem, this.#loaded.pem)) this.#loaded = load(this.#files, pem)
    } catch (error) {
      if (!(error instanceof WeirError)) throw error
      fault = error.message
    }
    if (fault !== '' && fault !== this.#fault) this.#onFault(fault)
    this.#fault = fault
  }
}

/** Loads the files in the `tls` option of a client, if it has one. Throws WeirError INVALID_CONFIG. */
export function clientCertificates(tls: ClientTls | undefined): Certificates | undefined {
  return tls && new Certificates({ ca: tls.ca ?? '', cert: tls.cert ?? '', key: tls.key ?? tls.cert ?? '', crl: '' })
}

function read(files: CertificateFiles): Pem {
  const content = (path: string): Buffer | undefined => {
    if (path === '') return undefined
    try {
      return readFileSync(path)
    } catch (error) {
      throw weirError('INVALID_CONFIG', `cannot read certificate file: ${(error as Error).message}`)
    }
  }
  return { cert: content(files.cert), key: content(files.key), ca: content(files.ca), crl: content(files.crl) }
}

function isSame(pem: Pem, other: Pem): boolean {
  const same = (a: Buffer | undefined, b: Buffer | undefined) => a === b || (a !== undefined && b?.equals(a) === true)
  return same(pem.cert, other.cert) && same(pem.key, other.key) && same(pem.ca, other.ca) && same(pem.crl, other.crl)
}

function load(files: CertificateFiles, pem: Pem): LoadedCertificates {
  try {
    const context = createSecureContext(contextOptions(pem))
    const expiresMs = pem.cert === undefined ? Infinity : Date.parse(new X509Certificate(pem.cert).validTo)
    return { pem, context, expiresMs }
  } catch (error) {
    const named = Object.values(files)
      .filter((path) => path !== '')
      .join(', ')
    throw weirError(
      'INVALID_CONFIG',
      `cannot load the certificates in ${named}: ${(error as Error).message}`,
      'the files must be in PEM format, and the private key must match the certificate'
    )
  }
}

/** The default ciphers of Node.js, with AES-128 first because it is secure enough and about 10% faster. */
const CIPHERS = `TLS_AES_128_GCM_SHA256:${DEFAULT_CIPHERS}`

/** Returns the options for `createSecureContext`, omitting undefined fields. */
export function contextOptions(pem: Pem): SecureContextOptions {
  return {
    ...Object.fromEntries(Object.entries(pem).filter(([, content]) => content !== undefined)),
    ciphers: CIPHERS,
    honorCipherOrder: true,
    ...(pem.crl === undefined ? {} : { crl: revocationLists(pem.crl) })
  }
}

/** Splits a PEM file into CRLs. Each CA needs its own CRL, but Node.js reads only the first one in a string. */
function revocationLists(file: Buffer): string[] {
  const text = file.toString()
  return text.match(/-----BEGIN X509 CRL-----[^-]*(?:-----END X509 CRL-----)?/g) ?? [text]
}

// ---- nodes ------------------------------------------------------------------------------------------------

const NODE_URI = /^URI:weir:\/\/([^/]+)\/(broker|controller)\/(\d{1,10})$/

/** Returns the URI that identifies a node in the subject alternative names of its certificate. */
export function nodeUri(clusterId: string, kind: 'broker' | 'controller', id: number): string {
  return `weir://${clusterId}/${kind}/${id}`
}

/**
 * Extracts the node name, such as `broker-3`, from a certificate's alternative names. Returns '' if the certificate
 * does not belong to a node of this cluster.
 */
export function nodeOfCertificate(alternativeNames: string, clusterId: string): string {
  for (const name of splitNames(alternativeNames)) {
    const [, cluster, kind, id] = NODE_URI.exec(name) ?? []
    if (cluster === clusterId) return `${kind}-${id}`
  }
  return ''
}

/** True if the subject alternative names identify a node of any cluster. */
export function hasNodeUri(alternativeNames: string): boolean {
  return splitNames(alternativeNames).some((name) => NODE_URI.test(name))
}

/** Splits the comma-separated names that Node.js returns. Quoted names, which may contain commas, are dropped. */
function splitNames(alternativeNames: string): string[] {
  return alternativeNames.replaceAll(/"(?:[^"\\]|\\.)*"/g, '').split(', ')
}
