// Determines the user or server that a verified certificate identifies.

import { checkServerIdentity, type PeerCertificate } from 'node:tls'

import { formatDistinguishedName, readSubject, type DistinguishedName } from '../base/distinguished-name.ts'
import type { PrincipalMapping } from '../base/principal-mapping.ts'
import { hasNodeUri } from './certificates.ts'

/** The attributes that name a domain or an organization. Others, such as an email address, may appear anywhere. */
const ORGANIZATION: ReadonlySet<string> = new Set(['DC', 'C', 'ST', 'L', 'O', 'OU'])
/** The built-in containers in which Active Directory keeps accounts. They are common names, but not users. */
const CONTAINER = /^(Users|Computers|Managed Service Accounts)$/i
const SUGGESTED_RULES_MAX = 3

/**
 * Returns the user name in a certificate, which is the result of `mapping` or, by default, its common name. Returns
 * undefined if there is no certificate, if it yields no name, or if its subject is ambiguous.
 */
export function certificateUser(
  certificate: PeerCertificate | undefined,
  mapping: PrincipalMapping | undefined
): string | undefined {
  // Node.js returns an empty object if there is no certificate.
  if (certificate?.raw === undefined) return undefined
  if (mapping === undefined) return commonName(certificate) || undefined
  const subject = subjectText(certificate)
  return subject === undefined ? undefined : mapping(subject) || undefined
}

/** Returns the certificate's distinguished name in Kafka's format. */
function subjectText({ raw }: PeerCertificate): string | undefined {
  const subject = readSubject(raw)
  return subject === undefined ? undefined : formatDistinguishedName(subject)
}

function commonName({ raw, subject }: PeerCertificate): string | undefined {
  // Contrary to the declared types, `subject` may be undefined if it is empty, and `CN` is an array if the certificate
  // has several common names.
  const names = (subject as { readonly CN?: string | readonly string[] } | undefined)?.CN
  if (typeof names !== 'object') return names
  if (new Set(names).size === 1) return names[0]
  const path = (readSubject(raw) ?? []).filter((part) =>
    part.some(({ type }) => type === 'CN' || ORGANIZATION.has(type))
  )
  if (isDirectoryAccount(path)) return names.at(-1)
  // `openssl req -subj /CN=alice/CN=Users/DC=example` encodes the account first instead of last.
  return isDirectoryAccount(path.toReversed()) ? names[0] : undefined
}

/** True if a path with several common names consists of an organization, a container and an account, in that order. */
function isDirectoryAccount(path: DistinguishedName): boolean {
  const attributes = path.flat()
  return (
    path.length > 2 &&
    attributes.length === path.length &&
    attributes.slice(0, -2).every(({ type }) => ORGANIZATION.has(type)) &&
    CONTAINER.test(attributes.at(-2)!.value)
  )
}

/** Explains why `certificateUser` yields no name. For an ambiguous subject, names the rule for each reading. */
export function explainMissingUser(certificate: PeerCertificate, mapping: PrincipalMapping | undefined): string {
  const subject = readSubject(certificate.raw) ?? []
  const owner = `client certificate ${JSON.stringify(formatDistinguishedName(subject))}`
  if (mapping !== undefined) return `${owner} is not mapped to a user name by ssl.principal.mapping.rules`
  const names = subject.flat().filter(({ type }) => type === 'CN')
  if (names.length < 2) return `${owner} has no common name, and ssl.principal.mapping.rules is not set`
  const rules = names.slice(0, SUGGESTED_RULES_MAX).map((name) => {
    // A formatted value never contains NUL, so it can mark the position of the capture group.
    const marked = subject.map((part) => part.map((one) => (one === name ? { ...one, value: '\0' } : one)))
    const pattern = formatDistinguishedName(marked)
      .replaceAll(/[\\^$.*+?()[\]{}|/]/g, '\\$&')
      .replace('\0', name.value.includes(',') ? '((?:\\\\.|[^,\\\\])+)' : '([^,]+)')
    return `RULE:^${pattern}$/$1/ for the user ${name.value}`
  })
  return (
    `${owner} is ambiguous because it has ${names.length} common names: set ssl.principal.mapping.rules to ` +
    `${rules.join(', or ')}, followed by rules for all other client certificates`
  )
}

/**
 * Verifies the host name as Node.js does, but accepts a match on the common name only for a node certificate. In a
 * client certificate, the common name is a user name, which may look like a host name.
 */
export function checkServerCertificate(host: string, certificate: PeerCertificate): Error | undefined {
  const mismatch = checkServerIdentity(host, certificate)
  if (mismatch !== undefined || hasNodeUri(certificate.subjectaltname ?? '')) return mismatch
  const withoutCommonName = { ...certificate, subject: { ...certificate.subject, CN: '' } }
  return checkServerIdentity(host, withoutCommonName) === undefined
    ? undefined
    : new Error(`the server's certificate must list ${host} as a subject alternative name, not only as its common name`)
}
