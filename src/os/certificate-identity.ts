// Determines the user or server that a verified certificate identifies.

import { checkServerIdentity, type PeerCertificate } from 'node:tls'

import { formatDistinguishedName, readSubject } from '../base/distinguished-name.ts'
import type { PrincipalMapping } from '../base/principal-mapping.ts'
import { hasNodeUri } from './certificates.ts'

/**
 * The attributes whose positions show whether a certificate's subject lists its most specific name first or last. Other
 * attributes, such as an email address, may appear at any position.
 */
const HIERARCHY: ReadonlySet<string> = new Set(['DC', 'C', 'ST', 'L', 'O', 'OU', 'CN'])

/**
 * Returns the user name in a certificate, which is the result of `mapping` or, by default, the most specific common
 * name. Returns undefined if there is no certificate or it yields no name.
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
export function subjectText({ raw }: PeerCertificate): string | undefined {
  const subject = readSubject(raw)
  return subject === undefined ? undefined : formatDistinguishedName(subject)
}

function commonName({ raw, subject }: PeerCertificate): string | undefined {
  // Contrary to the declared types, `subject` may be undefined if it is empty, and `CN` is an array if the certificate
  // has several common names.
  const names = (subject as { readonly CN?: string | readonly string[] } | undefined)?.CN
  if (typeof names !== 'object') return names
  const isCommonName = readSubject(raw)
    ?.filter((part) => part.some(({ type }) => HIERARCHY.has(type)))
    .map((part) => part.some(({ type }) => type === 'CN'))
  if (isCommonName === undefined) return undefined
  // `openssl req -subj /CN=alice/CN=Users/DC=example` encodes the most specific name first instead of last.
  return isCommonName[0] === true && isCommonName.at(-1) === false ? names[0] : names.at(-1)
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
