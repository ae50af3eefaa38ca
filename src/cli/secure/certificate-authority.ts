// A private certificate authority (CA), stored in a directory, that issues certificates for nodes and clients.

import { KeyObject, X509Certificate as NodeCertificate, createPrivateKey, randomBytes, webcrypto } from 'node:crypto'
import { existsSync, readFileSync } from 'node:fs'
import { isIP } from 'node:net'
import { resolve } from 'node:path'

import { weirError } from '../../lib/base/error-code.ts'
import { writeOutputFile } from '../../lib/os/output-file.ts'
import {
  AuthorityKeyIdentifierExtension,
  BasicConstraintsExtension,
  ExtendedKeyUsage,
  ExtendedKeyUsageExtension,
  KeyUsageFlags,
  KeyUsagesExtension,
  SubjectAlternativeNameExtension,
  SubjectKeyIdentifierExtension,
  X509Certificate,
  X509CertificateGenerator,
  type JsonGeneralName
} from './x509-package.ts'

const ALGORITHM = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' } as const
const DAY_MS = 24 * 3600 * 1000
/** Certificates are backdated by this much, because the clocks of other machines may be behind. */
const CLOCK_SKEW_MS = 3600 * 1000
const CA_VALIDITY_DAYS = 3_650
const CA_FILE = 'ca.pem'
const CA_KEY_FILE = 'ca.key'
const CA_NAME = 'Weir authority'
/** Matches the signing certificate, which comes first in `ca.pem`. Further CA certificates may follow it. */
const FIRST_CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----/

export interface CertificateSubject {
  /** The common name (CN). */
  readonly name: string
  /** The host names and IP addresses to include as subject alternative names. */
  readonly hosts: readonly string[]
  /** The node URI (see `nodeUri`). Only certificates with a URI are valid for server authentication. */
  readonly uri?: string
}

export class CertificateAuthority {
  /** The path of the CA certificate, which is public. */
  readonly file: string
  readonly #certificate: X509Certificate
  readonly #key: webcrypto.CryptoKey

  private constructor(file: string, certificate: X509Certificate, key: webcrypto.CryptoKey) {
    this.file = file
    this.#certificate = certificate
    this.#key = key
  }

  /** Creates a CA in `dir` if neither ca.pem nor ca.key exists. */
  static async createIfAbsent(dir: string): Promise<void> {
    const file = resolve(dir, CA_FILE)
    const keyFile = resolve(dir, CA_KEY_FILE)
    if (existsSync(file) || existsSync(keyFile)) return
    const { certificate, key } = await generateCa()
    writeOutputFile(keyFile, pemOf(key), { isSecret: true, createsDirectory: true, ifExists: 'fail' })
    writeOutputFile(file, `${certificate.toString('pem')}\n`, { ifExists: 'fail' })
  }

  /** Loads the CA in `dir`. Rejects with WeirError INVALID_CONFIG if its certificate or key is missing or invalid. */
  static async open(dir: string): Promise<CertificateAuthority> {
    const file = resolve(dir, CA_FILE)
    const keyFile = resolve(dir, CA_KEY_FILE)
    const missing = [file, keyFile].filter((path) => !existsSync(path))
    if (missing.length > 0) {
      throw weirError(
        'INVALID_CONFIG',
        `cannot sign certificates without ${missing.join(' and ')}`,
        'restore the missing files, or run `weir secure init` with an empty directory to create a new CA'
      )
    }
    try {
      const pem = readFileSync(file, 'utf8')
      const privateKey = createPrivateKey(readFileSync(keyFile))
      if (!new NodeCertificate(pem).checkPrivateKey(privateKey)) {
        throw new Error('the private key does not match the certificate')
      }
      const der = privateKey.export({ type: 'pkcs8', format: 'der' })
      const key = await webcrypto.subtle.importKey('pkcs8', der, ALGORITHM, true, ['sign'])
      return new CertificateAuthority(file, new X509Certificate(pem), key)
    } catch (error) {
      throw weirError(
        'INVALID_CONFIG',
        `cannot sign with ${file} and ${keyFile}: ${(error as Error).message}`,
        'restore the files that `weir secure init` created'
      )
    }
  }

  /**
   * Adds a subject key identifier to the CA certificate if it has none. Earlier releases omitted the identifier, but
   * strict verifiers require it. Returns true if the file was updated. The name, key and validity period do not change,
   * so the old and new CA certificates are interchangeable.
   */
  async addKeyIdentifier(): Promise<boolean> {
    const { extensions, notAfter, notBefore, publicKey, subject } = this.#certificate
    if (!subject.startsWith(`CN=${CA_NAME} `) || this.#keyId !== undefined) return false
    const certificate = await X509CertificateGenerator.create({
      serialNumber: serialNumber(),
      subject,
      issuer: subject,
      notBefore,
      notAfter,
      signingAlgorithm: ALGORITHM,
      publicKey,
      signingKey: this.#key,
      extensions: [...extensions, await SubjectKeyIdentifierExtension.create(publicKey)]
    })
    const pem = readFileSync(this.file, 'utf8').replace(FIRST_CERTIFICATE, certificate.toString('pem'))
    writeOutputFile(this.file, pem, { ifExists: 'replace' })
    return true
  }

  get #keyId(): string | undefined {
    return this.#certificate.getExtension(SubjectKeyIdentifierExtension)?.keyId
  }

  /** Generates a private key and a certificate, and writes both to `file`, replacing its contents. */
  async issue(file: string, { hosts, name, uri }: CertificateSubject, days: number): Promise<void> {
    const keys = await webcrypto.subtle.generateKey(ALGORITHM, true, ['sign', 'verify'])
    const names: JsonGeneralName[] = hosts.map((value) => ({ type: isIP(value) === 0 ? 'dns' : 'ip', value }))
    if (uri !== undefined) names.push({ type: 'url', value: uri })
    const caKeyId = this.#keyId ?? (await SubjectKeyIdentifierExtension.create(this.#certificate.publicKey)).keyId
    const certificate = await X509CertificateGenerator.create({
      serialNumber: serialNumber(),
      subject: [{ CN: [name] }],
      issuer: this.#certificate.subject,
      ...validity(days),
      signingAlgorithm: ALGORITHM,
      publicKey: keys.publicKey,
      signingKey: this.#key,
      extensions: [
        new KeyUsagesExtension(KeyUsageFlags.digitalSignature, true),
        new ExtendedKeyUsageExtension([
          ExtendedKeyUsage.clientAuth,
          ...(uri === undefined ? [] : [ExtendedKeyUsage.serverAuth])
        ]),
        await SubjectKeyIdentifierExtension.create(keys.publicKey),
        new AuthorityKeyIdentifierExtension(caKeyId),
        ...(names.length === 0 ? [] : [new SubjectAlternativeNameExtension(names)])
      ]
    })
    writeOutputFile(file, `${pemOf(keys.privateKey)}${certificate.toString('pem')}\n`, {
      isSecret: true,
      createsDirectory: true,
      ifExists: 'overwrite'
    })
  }
}

async function generateCa(): Promise<{ readonly certificate: X509Certificate; readonly key: webcrypto.CryptoKey }> {
  const keys = await webcrypto.subtle.generateKey(ALGORITHM, true, ['sign', 'verify'])
  const certificate = await X509CertificateGenerator.createSelfSigned({
    // The name has a random suffix, because verifiers would confuse two CAs with the same name.
    serialNumber: serialNumber(),
    name: [{ CN: [`${CA_NAME} ${randomBytes(4).toString('hex')}`] }],
    ...validity(CA_VALIDITY_DAYS),
    signingAlgorithm: ALGORITHM,
    keys,
    extensions: [
      new BasicConstraintsExtension(true, 0, true),
      new KeyUsagesExtension(KeyUsageFlags.keyCertSign | KeyUsageFlags.cRLSign, true),
      await SubjectKeyIdentifierExtension.create(keys.publicKey)
    ]
  })
  return { certificate, key: keys.privateKey }
}

function validity(days: number): { readonly notBefore: Date; readonly notAfter: Date } {
  const nowMs = Date.now()
  return { notBefore: new Date(nowMs - CLOCK_SKEW_MS), notAfter: new Date(nowMs + days * DAY_MS) }
}

/** Returns a random positive serial number in hexadecimal. */
function serialNumber(): string {
  return `01${randomBytes(15).toString('hex')}`
}

function pemOf(key: webcrypto.CryptoKey): string {
  return KeyObject.from(key).export({ type: 'pkcs8', format: 'pem' }) as string
}
