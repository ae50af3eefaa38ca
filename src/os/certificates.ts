// The certificate with which a node or a client proves who it is, and the authorities that it trusts, from PEM files.
// Each new connection uses the files as they are, so that certificates are renewed without a restart.

import { X509Certificate } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { createSecureContext, DEFAULT_CIPHERS, type SecureContext, type SecureContextOptions } from 'node:tls'

import { noop } from '../base/async.ts'
import { weirError, WeirError } from '../base/error-code.ts'

/** Paths of PEM files; empty = none. */
export interface CertificateFiles {
  /** The certificate, followed by those between it and its authority. */
  readonly cert: string
  /** The private key of the certificate. It may be in the same file. */
  readonly key: string
  /** The authorities from which others must have their certificates; none = those that Node.js trusts. */
  readonly ca: string
  /** Lists of revoked certificates. */
  readonly crl: string
}

type Pem = { readonly [Name in keyof CertificateFiles]: Buffer | undefined }

/** What the files held when they were read last. */
export interface LoadedCertificates {
  readonly pem: Pem
  readonly context: SecureContext
  /** When the own certificate ends, ms since the epoch. */
  readonly expiresMs: number
}

const DAY_MS = 24 * 3600 * 1000
/** How old the content of the files may be when a connection is made, ms. */
const AGE_MAX_MS = 1_000

export class Certificates {
  readonly #files: CertificateFiles
  readonly #onFault: (why: string) => void
  #loaded: LoadedCertificates
  #readAtMs = performance.now()
  #fault = ''

  /**
   * Throws WeirError INVALID_CONFIG when the files cannot be used. `onFault` is told when that happens later; then the
   * former ones stay in force.
   */
  constructor(files: CertificateFiles, onFault: (why: string) => void = noop) {
    this.#files = files
    this.#onFault = onFault
    this.#loaded = load(files, read(files))
    if (this.daysLeft < 0) throw weirError('INVALID_CONFIG', `the certificate in ${files.cert} has ended`, 'renew it')
  }

  /** Whole days until the own certificate ends; Infinity without one. */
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

function read(files: CertificateFiles): Pem {
  const content = (path: string): Buffer | undefined => {
    if (path === '') return undefined
    try {
      return readFileSync(path)
    } catch (error) {
      throw weirError('INVALID_CONFIG', `a certificate file cannot be read: ${(error as Error).message}`)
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
      `the certificates in ${named} cannot be used: ${(error as Error).message}`,
      'expected PEM files, and a key that belongs to its certificate'
    )
  }
}

/** Those of Node.js, AES with 128 bits first: it is as safe, and a tenth faster. */
const CIPHERS = `TLS_AES_128_GCM_SHA256:${DEFAULT_CIPHERS}`

/** As Node.js takes them: without fields that are undefined. */
export function contextOptions(pem: Pem): SecureContextOptions {
  return {
    ...Object.fromEntries(Object.entries(pem).filter(([, content]) => content !== undefined)),
    ciphers: CIPHERS,
    honorCipherOrder: true,
    ...(pem.crl === undefined ? {} : { crl: revocationLists(pem.crl) })
  }
}

/** Node.js reads only the first list of a text, and each authority needs its own. */
function revocationLists(file: Buffer): string[] {
  const text = file.toString()
  return text.match(/-----BEGIN X509 CRL-----[^-]*(?:-----END X509 CRL-----)?/g) ?? [text]
}

// ---- nodes ------------------------------------------------------------------------------------------------

const NODE_URI = /^URI:weir:\/\/([^/]+)\/(broker|controller)\/(\d{1,10})$/

/** The alternative name by which the certificate of a node says which one it is. */
export function nodeUri(clusterId: string, kind: 'broker' | 'controller', id: number): string {
  return `weir://${clusterId}/${kind}/${id}`
}

/** `broker-3` for the certificate of that node of the cluster, empty for any other one. */
export function nodeOfCertificate(alternativeNames: string, clusterId: string): string {
  for (const name of splitNames(alternativeNames)) {
    const [, cluster, kind, id] = NODE_URI.exec(name) ?? []
    if (cluster === clusterId) return `${kind}-${id}`
  }
  return ''
}

/** Whether these are the alternative names of a node of any cluster. */
export function hasNodeUri(alternativeNames: string): boolean {
  return splitNames(alternativeNames).some((name) => NODE_URI.test(name))
}

/** Node.js lists the names with commas between them, and with quotes around those that contain a comma. */
function splitNames(alternativeNames: string): string[] {
  return alternativeNames.replaceAll(/"(?:[^"\\]|\\.)*"/g, '').split(', ')
}
