// Tells what is wrong with a certificate, or with the TLS settings of this client. This module performs no I/O.

import { bareHost, hostOf } from '../../lib/base/address.ts'
import { readListenerFiles } from '../../lib/base/listeners.ts'
import { classify } from '../findings/catalog.ts'
import type { Finding } from '../types.ts'
import type { Endpoint, SetupObservation } from './doctor-observer.ts'
import { findingOf } from './findings.ts'
import { durationText, list, timeText } from './wording.ts'

/** A certificate that expires sooner is reported. Nodes log a warning from the same day on. */
const EXPIRING_MS = 14 * 86_400_000
const TIME_ERRORS: ReadonlySet<string | undefined> = new Set(['CERT_HAS_EXPIRED', 'CERT_NOT_YET_VALID'])

/** A client without TLS settings has no CA against which a certificate could be checked. */
export function assessServerCertificate(
  { brokerSettings, client, nowMs }: SetupObservation,
  { address, listener, node, probe }: Endpoint
): Finding[] {
  if (client.tls === undefined || probe?.certificate === undefined) return []
  const { hosts, issuer, matchesHost, validFromMs, validToMs } = probe.certificate
  const ownFiles = readListenerFiles(node && brokerSettings.get(node.id)?.get('kafka.tls.cert.file')?.value)
  const isOwn = ownFiles.some(([one]) => one === listener)
  // A listener's own certificate is meant for clients that trust other CAs than this one, so its issuer is not checked.
  const timeError = validToMs <= nowMs ? 'CERT_HAS_EXPIRED' : validFromMs > nowMs ? 'CERT_NOT_YET_VALID' : undefined
  const chainError = isOwn ? timeError : probe.certificate.chainError
  const name = `The certificate of ${node === undefined ? 'the node' : `${node.kind} ${node.id}`} at ${address}`
  const owner = node === undefined ? 'NODE' : `${node.kind}-${node.id}`
  const reissue = isOwn ? 'the tools of its CA' : `\`weir secure node DIR ${owner} --cluster-id ID --hosts HOSTS\``
  const renew =
    `Renew it, for example with ${reissue}, and replace the file in the node's \`${isOwn ? 'kafka.' : ''}tls.cert.file\`. ` +
    'No restart is needed.'
  const findings: Finding[] = []
  if (chainError !== undefined && !TIME_ERRORS.has(chainError)) {
    const trusted = client.tls.ca === undefined ? 'the default CAs of Node.js' : `the CAs in ${client.tls.ca}`
    const message = `${name} was issued by ${JSON.stringify(issuer)}, and cannot be verified with ${trusted} (${chainError}).`
    const nextStep =
      "Set `tls.ca` in the client file to the cluster's CA, which is the file in the nodes' `tls.ca.file`."
    findings.push(findingOf('certificate-untrusted', message, nextStep))
  } else if (chainError === 'CERT_NOT_YET_VALID') {
    const message =
      `${name}, or that of its CA, is not valid yet. It starts at ${timeText(validFromMs)}, ` +
      `and this client's time is ${timeText(nowMs)}.`
    findings.push(
      findingOf(
        'certificate-not-yet-valid',
        message,
        'Check the clocks of this machine and of the one that issued the certificate.'
      )
    )
  } else if (chainError !== undefined) {
    findings.push(
      validToMs <= nowMs
        ? findingOf(
            'certificate-expired',
            `${name} expired ${durationText(nowMs - validToMs)} ago, at ${timeText(validToMs)}.`,
            renew
          )
        : findingOf(
            'certificate-expired',
            `${name} was issued by ${JSON.stringify(issuer)}, whose own certificate has expired.`,
            'Renew the certificate of the CA.'
          )
    )
  } else if (validToMs - nowMs < EXPIRING_MS) {
    const message = `${name} expires in ${durationText(validToMs - nowMs)}, at ${timeText(validToMs)}.`
    findings.push({ ...classify('certificate-expiring'), message, nextStep: renew })
  }
  if (!matchesHost) {
    const host = bareHost(hostOf(address))
    const message = `${name} is valid for ${list(hosts) || 'no host'}, but not for ${host}.`
    const nextStep = `Connect by a name in the certificate, or add ${host} to its hosts, for example with ${reissue}.`
    findings.push(findingOf('certificate-name-mismatch', message, nextStep))
  }
  return findings
}

/** Returns the reason why a gRPC request failed, if it is a disagreement about TLS or the client's certificate. */
export function assessHandshake({ client }: SetupObservation, { address, probe }: Endpoint): Finding | undefined {
  if (probe === undefined || (probe.protocol !== undefined && probe.protocol !== 'grpc')) return undefined
  if (probe.certificate === undefined) {
    if (probe.protocol === undefined || client.tls === undefined) return undefined
    const nextStep = 'Remove `tls` from the client file, or set `tls.mode: required` and a certificate on the node.'
    return findingOf('tls-not-enabled', `This client uses TLS, but the node at ${address} does not.`, nextStep)
  }
  if (client.tls === undefined) {
    const nextStep =
      'Pass `--client FILE` with a client file from `weir secure client DIR NAME`, or set the `tls` option of `connect`.'
    return findingOf('tls-required', `The node at ${address} requires TLS, but this client does not use it.`, nextStep)
  }
  if (probe.protocol !== undefined || probe.isClosed !== true) return undefined
  const closes = `The node at ${address} closes the connection after the TLS handshake`
  const issue = '`weir secure client DIR NAME` issues one'
  return client.tls.cert === undefined
    ? findingOf(
        'client-certificate-required',
        `${closes}, because it requires a client certificate and this client has none, ` +
          'or because it has reached `grpc.max.connections`.',
        `Set \`tls.cert\` in the client file (${issue}). To allow passwords and tokens instead, ` +
          'set `tls.client.auth: none` and `sasl.enabled.mechanisms` on the nodes.'
      )
    : findingOf(
        'client-certificate-rejected',
        `${closes}, so it does not accept the certificate in ${client.tls.cert}. ` +
          'It may be from another CA, or revoked. A node at `grpc.max.connections` behaves in the same way.',
        `Set \`tls.cert\` in the client file to a certificate from the cluster's CA (${issue}). ` +
          'The node logs the reason as "rejected connection".'
      )
}

export function assessClientCertificate({ client: { expiresMs, tls }, nowMs }: SetupObservation): Finding[] {
  if (expiresMs - nowMs >= EXPIRING_MS) return []
  return [
    {
      ...classify('certificate-expiring'),
      message:
        `The certificate of this client, ${tls?.cert}, expires in ${durationText(expiresMs - nowMs)}, ` +
        `at ${timeText(expiresMs)}.`,
      nextStep: 'Renew it, for example with `weir secure client DIR NAME`.'
    }
  ]
}
