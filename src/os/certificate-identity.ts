// Which user or server a verified certificate stands for.

import { checkServerIdentity, type PeerCertificate } from 'node:tls'

import { formatDistinguishedName, readSubject } from '../base/distinguished-name.ts'
import type { PrincipalMapping } from '../base/principal-mapping.ts'
import { hasNodeUri } from './certificates.ts'

/** The attributes whose order shows the direction of a subject. Others, such as an email address, may be anywhere. */
const HIERARCHY: ReadonlySet<string> = new Set(['DC', 'C', 'ST', 'L', 'O', 'OU', 'CN'])

/**
 * The result of `mapping`, or without one the most specific common name. Undefined when there is no certificate, or it
 * names no user.
 */
export function certificateUser(
  certificate: PeerCertificate | undefined,
  mapping: PrincipalMapping | undefined
): string | undefined {
  // Node.js gives an empty object for no certificate.
  if (certificate?.raw === undefined) return undefined
  if (mapping === undefined) return commonName(certificate) || undefined
  const subject = subjectText(certificate)
  return subject === undefined ? undefined : mapping(subject) || undefined
}

/** The distinguished name as Kafka prints it. */
export function subjectText({ raw }: PeerCertificate): string | undefined {
  const subject = readSubject(raw)
  return subject === undefined ? undefined : formatDistinguishedName(subject)
}

function commonName({ raw, subject }: PeerCertificate): string | undefined {
  // Whatever the types say, an empty subject may be undefined, and several names are an array.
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
 * Node's check of the host name, except that the common name counts only in the certificate of a node. In a client's
 * certificate it is a user name, which may well look like a host name.
 */
export function checkServerCertificate(host: string, certificate: PeerCertificate): Error | undefined {
  const mismatch = checkServerIdentity(host, certificate)
  if (mismatch !== undefined || hasNodeUri(certificate.subjectaltname ?? '')) return mismatch
  const withoutCommonName = { ...certificate, subject: { ...certificate.subject, CN: '' } }
  return checkServerIdentity(host, withoutCommonName) === undefined
    ? undefined
    : new Error(`the server's certificate has ${host} only as its common name: it must be a subject alternative name`)
}
