// Finds out what listens at an address: whether it accepts connections, which protocol it speaks, and which certificate
// it presents. A probe completes the TLS handshake even if the certificate is invalid, so it never sends credentials.

import { connect, isIP, type Socket } from 'node:net'
import { connect as connectTls, createSecureContext, TLSSocket, type SecureContext } from 'node:tls'

import { bareHost, parseAddress } from '../base/address.ts'
import { checkServerCertificate } from './certificate-identity.ts'

export type Protocol = 'grpc' | 'kafka' | 'http'

export interface ServerCertificate {
  readonly issuer: string
  /** The host names and IP addresses for which the certificate is valid. */
  readonly hosts: readonly string[]
  readonly validFromMs: number
  readonly validToMs: number
  /** OpenSSL's code if the certificate chain is invalid, such as CERT_HAS_EXPIRED. */
  readonly chainError: string | undefined
  readonly matchesHost: boolean
}

export interface EndpointProbe {
  /** Set if no TCP connection was established: a system error code such as ECONNREFUSED, or ETIMEDOUT. */
  readonly connectError?: string
  /** The protocol in which the server responded, if any. */
  readonly protocol?: Protocol
  /** Set if the server responded over TLS, or if it responded to nothing but completed a TLS handshake. */
  readonly certificate?: ServerCertificate
  /** True if the server closed the connection instead of responding. */
  readonly isClosed?: boolean
}

export interface ProbeOptions {
  /** The client's CAs and certificate, or undefined if the client does not use TLS. */
  readonly context: SecureContext | undefined
  /** The timeout of one connection. A probe takes at most twice as long. */
  readonly timeoutMs: number
}

interface Greeting {
  readonly request: Buffer
  readonly alpn: readonly string[]
  /** Checks the first `RESPONSE_BYTES` of the response. */
  readonly isResponse: (bytes: Buffer) => boolean
}

const RESPONSE_BYTES = 9
const SETTINGS_FRAME = 4
const CORRELATION_ID = 0x77656972

const GREETINGS: Readonly<Record<Protocol, Greeting>> = {
  // The HTTP/2 preface and an empty SETTINGS frame, to which a server responds with its own settings.
  grpc: {
    request: Buffer.concat([Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n'), Buffer.from('000000040000000000', 'hex')]),
    alpn: ['h2'],
    isResponse: (bytes) => bytes[3] === SETTINGS_FRAME && bytes.readUInt32BE(5) === 0
  },
  // ApiVersions in version 0 without a client id, which needs no authentication.
  kafka: {
    request: Buffer.from(`0000000a00120000${CORRELATION_ID.toString(16)}ffff`, 'hex'),
    alpn: [],
    isResponse: (bytes) => bytes.readUInt32BE(4) === CORRELATION_ID
  },
  http: {
    request: Buffer.from('GET /live HTTP/1.0\r\n\r\n'),
    alpn: ['http/1.1'],
    isResponse: (bytes) => bytes.toString('latin1', 0, 5) === 'HTTP/'
  }
}

/** Tries `expected` as the client would. If that fails, tries every protocol with and without TLS. Never rejects. */
export async function probeEndpoint(
  address: string,
  expected: Protocol,
  options: ProbeOptions
): Promise<EndpointProbe> {
  const { context, timeoutMs } = options
  const first = await greet(address, expected, context, timeoutMs)
  if (first.connectError !== undefined || first.protocol !== undefined) return first
  const protocols = [...new Set<Protocol>([expected, 'grpc', 'kafka', 'http'])]
  const contexts = [context, context === undefined ? createSecureContext() : undefined]
  const attempts = protocols.flatMap((protocol) => contexts.map((tls) => ({ protocol, tls }))).slice(1)
  const others = await Promise.all(attempts.map(({ protocol, tls }) => greet(address, protocol, tls, timeoutMs)))
  return (
    others.find(({ protocol }) => protocol !== undefined) ??
    [first, ...others].find(({ certificate }) => certificate !== undefined) ??
    first
  )
}

function greet(
  address: string,
  protocol: Protocol,
  context: SecureContext | undefined,
  timeoutMs: number
): Promise<EndpointProbe> {
  const parsed = parseAddress(address)
  if (parsed === undefined) return Promise.resolve({ connectError: 'EINVAL' })
  const host = bareHost(parsed.host)
  const { alpn, isResponse, request } = GREETINGS[protocol]
  return new Promise((resolve) => {
    const socket: Socket =
      context === undefined
        ? connect({ host, port: parsed.port })
        : connectTls({
            host,
            port: parsed.port,
            secureContext: context,
            rejectUnauthorized: false,
            // The name is checked separately, so that an untrusted certificate does not hide a wrong name.
            checkServerIdentity: () => undefined,
            ...(alpn.length === 0 ? {} : { ALPNProtocols: [...alpn] }),
            ...(isIP(host) === 0 ? { servername: host } : {})
          })
    let found: EndpointProbe | undefined
    let received = Buffer.alloc(0)
    const finish = (result: EndpointProbe, connectError: string) => {
      clearTimeout(timer)
      socket.destroy()
      resolve(found === undefined ? { connectError } : { ...found, ...result })
    }
    const timer = setTimeout(() => {
      // After a stall of this process, let the data that has arrived in the meantime be read first.
      setImmediate(finish, {}, 'ETIMEDOUT')
    }, timeoutMs)
    socket.once('connect', () => {
      found = {}
      if (context === undefined) socket.write(request)
    })
    socket.once('secureConnect', () => {
      if (socket instanceof TLSSocket) found = { certificate: describeCertificate(socket, host) }
      socket.write(request)
    })
    socket.on('data', (bytes: Buffer) => {
      received = Buffer.concat([received, bytes])
      if (received.length >= RESPONSE_BYTES) finish(isResponse(received) ? { protocol } : {}, '')
    })
    socket.on('error', (error: NodeJS.ErrnoException) => {
      finish({ isClosed: true }, error.code ?? error.message)
    })
    socket.once('close', () => {
      finish({ isClosed: true }, 'ECONNRESET')
    })
  })
}

function describeCertificate(socket: TLSSocket, host: string): ServerCertificate {
  const certificate = socket.getPeerCertificate()
  const { issuer, subjectaltname = '' } = certificate as Partial<typeof certificate>
  return {
    issuer: String(issuer?.CN ?? issuer?.O ?? 'an unnamed CA'),
    hosts: subjectaltname.split(', ').flatMap((name) => /^(?:DNS|IP Address):(.*)$/.exec(name)?.[1] ?? []),
    validFromMs: Date.parse(certificate.valid_from),
    validToMs: Date.parse(certificate.valid_to),
    chainError: socket.authorized ? undefined : String(socket.authorizationError),
    matchesHost: checkServerCertificate(host, certificate) === undefined
  }
}
