// A certificate authority of one's own, in a directory: makes certificates for nodes and clients. Its library needs
// `reflect-metadata` to be loaded before.

import { KeyObject, X509Certificate as NodeCertificate, createPrivateKey, randomBytes, webcrypto } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { isIP } from 'node:net'
import { resolve } from 'node:path'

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
} from '@peculiar/x509'

import { weirError } from '../../base/error-code.ts'

const ALGORITHM = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' } as const
const DAY_MS = 24 * 3600 * 1000
/** Clocks of other machines may be behind. */
const CLOCK_SKEW_MS = 3600 * 1000
const AUTHORITY_DAYS = 3_650
const CA_FILE = 'ca.pem'
const CA_KEY_FILE = 'ca.key'
const CA_NAME = 'Weir authority'
/** `ca.pem` may have further authorities after the one that signs. */
const FIRST_CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----/
/** Nobody else may read private keys. */
const SECRET = 0o600

export interface Subject {
  /** Common name. */
  readonly name: string
  /** Names and IP addresses under which others reach it. */
  readonly hosts: readonly string[]
  /** See `nodeUri`. Only a certificate that has one is valid for a server. */
  readonly uri?: string
}

export class CertificateAuthority {
  /** Path of the authority's own certificate, which everybody may read. */
  readonly file: string
  readonly #certificate: X509Certificate
  readonly #key: webcrypto.CryptoKey

  private constructor(file: string, certificate: X509Certificate, key: webcrypto.CryptoKey) {
    this.file = file
    this.#certificate = certificate
    this.#key = key
  }

  /** Creates an authority in `dir` if neither of its files is there. */
  static async createIfAbsent(dir: string): Promise<void> {
    const [file, keyFile] = [resolve(dir, CA_FILE), resolve(dir, CA_KEY_FILE)]
    if (existsSync(file) || existsSync(keyFile)) return
    const { certificate, key } = await newAuthority()
    mkdirSync(dir, { recursive: true, mode: 0o700 })
    writeFileSync(keyFile, pemOf(key), { mode: SECRET, flag: 'wx' })
    writeFileSync(file, `${certificate.toString('pem')}\n`, { flag: 'wx' })
  }

  /** Rejects with WeirError INVALID_CONFIG unless `dir` has the certificate of an authority and its key. */
  static async open(dir: string): Promise<CertificateAuthority> {
    const [file, keyFile] = [resolve(dir, CA_FILE), resolve(dir, CA_KEY_FILE)]
    const missing = [file, keyFile].filter((path) => !existsSync(path))
    if (missing.length > 0) {
      throw weirError(
        'INVALID_CONFIG',
        `cannot sign certificates without ${missing.join(' and ')}`,
        'restore what is missing for this command; for a new CA, run `weir secure init` with an empty directory'
      )
    }
    try {
      const [pem, privateKey] = [readFileSync(file, 'utf8'), createPrivateKey(readFileSync(keyFile))]
      if (!new NodeCertificate(pem).checkPrivateKey(privateKey)) {
        throw new Error('the key does not belong to the certificate')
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
   * Adds the key identifier that strict verifiers require to a CA certificate of an earlier release, and returns
   * whether it did. Name, key and validity stay the same, so either copy verifies the same certificates.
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
    const temporary = `${this.file}.tmp`
    writeFileSync(temporary, readFileSync(this.file, 'utf8').replace(FIRST_CERTIFICATE, certificate.toString('pem')))
    renameSync(temporary, this.file)
    return true
  }

  get #keyId(): string | undefined {
    return this.#certificate.getExtension(SubjectKeyIdentifierExtension)?.keyId
  }

  /** Writes a new private key and its certificate to `file`, in place of former ones. */
  async issue(file: string, { hosts, name, uri }: Subject, days: number): Promise<void> {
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
    writeFileSync(file, `${pemOf(keys.privateKey)}${certificate.toString('pem')}\n`, { mode: SECRET })
  }
}

async function newAuthority(): Promise<{ readonly certificate: X509Certificate; readonly key: webcrypto.CryptoKey }> {
  const keys = await webcrypto.subtle.generateKey(ALGORITHM, true, ['sign', 'verify'])
  const certificate = await X509CertificateGenerator.createSelfSigned({
    // Two authorities with the same name would be taken for each other.
    serialNumber: serialNumber(),
    name: [{ CN: [`${CA_NAME} ${randomBytes(4).toString('hex')}`] }],
    ...validity(AUTHORITY_DAYS),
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

/** Positive, and new each time. */
function serialNumber(): string {
  return `01${randomBytes(15).toString('hex')}`
}

function pemOf(key: webcrypto.CryptoKey): string {
  return KeyObject.from(key).export({ type: 'pkcs8', format: 'pem' }) as string
}
