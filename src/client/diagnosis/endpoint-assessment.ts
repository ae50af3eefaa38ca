// Tells why this client cannot use an address, from the TCP connection through TLS to the login, and which line of
// which configuration to change. This module performs no I/O.

import { hostOf, isLoopback, parseAddress } from '../../lib/base/address.ts'
import { ErrorCode, WeirError } from '../../lib/base/error-code.ts'
import { readListeners, writeListeners } from '../../lib/base/listeners.ts'
import type { Protocol } from '../../lib/os/endpoint-probe.ts'
import { failureReason } from '../errors.ts'
import { classify } from '../findings/catalog.ts'
import type { Finding, PassedCheck } from '../types.ts'
import type { Endpoint, NodeReply, SetupObservation } from './doctor-observer.ts'
import { groupBy, type Assessment } from './findings.ts'
import { hasQuorum, inactiveBrokerFindings } from './health-findings.ts'
import { assessClientCertificate, assessHandshake, assessServerCertificate } from './tls-assessment.ts'
import { command, durationText, list, named } from './wording.ts'

const PROTOCOL_NAMES: Readonly<Record<Protocol, string>> = { grpc: 'gRPC', kafka: 'Kafka', http: 'HTTP' }

const CONNECTION_LIMITS: Readonly<Record<Protocol, string>> = {
  grpc: '`grpc.max.connections` or `grpc.max.connections.per.ip`',
  kafka: '`max.connections` or `max.connections.per.ip`',
  http: 'its connection limit'
}

const CONNECT_ERRORS: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'nothing listens on that port',
  ENOTFOUND: 'the host name does not resolve here',
  EAI_AGAIN: 'the DNS lookup of the host name failed',
  ETIMEDOUT: 'the connection attempt timed out, which suggests a firewall or a host that is down',
  EHOSTUNREACH: 'there is no route to the host',
  ENETUNREACH: 'there is no route to the network',
  EINVAL: 'it is not of the form host:port'
}

/** The causes that lie with this client, and therefore apply to every node alike. */
const CLIENT_CAUSES: ReadonlySet<string> = new Set([
  'tls-required',
  'tls-not-enabled',
  'client-certificate-required',
  'client-certificate-rejected',
  'login-failed'
])

export function replyOf({ reply }: Endpoint): NodeReply | undefined {
  return reply instanceof WeirError ? undefined : reply
}

export function assessEndpoints(observation: SetupObservation): Assessment {
  const assessed = observation.endpoints.map((endpoint) => ({
    endpoint,
    findings: assessEndpoint(observation, endpoint)
  }))
  const all = assessed.flatMap(({ endpoint, findings }) => findings.map((finding) => ({ endpoint, finding })))
  const merged = groupBy(all, ({ endpoint, finding: { code } }) => {
    if (CLIENT_CAUSES.has(code)) return code
    const owner = endpoint.node === undefined ? '' : `${endpoint.node.kind} ${endpoint.node.id}`
    return code.startsWith('certificate-')
      ? `${code} ${owner}`
      : `${code} ${owner} ${endpoint.protocol} ${endpoint.address}`
  }).map(([first, ...others]): Finding => {
    const { endpoint, finding } = first!
    const also =
      others.length === 0 ? '' : ` The same applies to ${list(others.map((other) => other.endpoint.address))}.`
    const isBroker = endpoint.node?.kind === 'broker' && !CLIENT_CAUSES.has(finding.code)
    return { ...finding, message: finding.message + also, ...(isBroker ? { broker: endpoint.node.id } : {}) }
  })
  const working = assessed.filter(({ findings }) => findings.length === 0).map(({ endpoint }) => endpoint)
  return {
    findings: [...merged, ...missingListeners(observation), ...assessClientCertificate(observation)],
    passed: passedChecks(observation, working)
  }
}

function assessEndpoint(observation: SetupObservation, endpoint: Endpoint): Finding[] {
  const { node, probe, protocol } = endpoint
  const certificate = assessServerCertificate(observation, endpoint)
  // Clients need no route to the controllers, so only their certificates are checked, if they can be seen from here.
  if (node?.kind === 'controller')
    return certificate.map((finding) => ({ ...finding, ...classify(finding.code, 'warning') }))
  if (certificate.some(({ severity }) => severity === 'error')) return certificate
  if (protocol === 'grpc') return [...certificate, ...assessGrpc(observation, endpoint)]
  if (probe === undefined) return []
  if (endpoint.reachedLimit !== undefined) return [...certificate, connectionLimit(endpoint, endpoint.reachedLimit)]
  // A Kafka listener may require a client certificate that this client does not have.
  const responds = probe.protocol === protocol || (probe.protocol === undefined && probe.certificate !== undefined)
  return [
    ...certificate,
    ...(responds ? sharedAddress(observation, endpoint) : [unreachableListener(observation, endpoint)])
  ]
}

/** Completes a sentence that says why the address is of no use. */
function reasonOf({ probe, protocol, reply }: Endpoint): string {
  if (probe === undefined) return reply instanceof WeirError ? failureReason(reply) : 'it does not respond'
  const { connectError } = probe
  if (connectError !== undefined) return `${CONNECT_ERRORS[connectError] ?? 'the connection failed'} (${connectError})`
  if (probe.protocol === undefined) {
    const what =
      probe.isClosed === true
        ? `closes them, as a node at ${CONNECTION_LIMITS[protocol]},`
        : `does not respond in ${PROTOCOL_NAMES[protocol]}, as`
    return `something accepts connections there but ${what} a proxy without a backend or another program would`
  }
  if (probe.protocol !== protocol)
    return `that port speaks ${PROTOCOL_NAMES[probe.protocol]}, not ${PROTOCOL_NAMES[protocol]}`
  return (
    'it accepts connections, but the request failed ' +
    `(${reply instanceof WeirError ? failureReason(reply) : 'no response'})`
  )
}

// ---- gRPC ---------------------------------------------------------------------------------------------------

function assessGrpc(observation: SetupObservation, endpoint: Endpoint): Finding[] {
  const { address, node, reply } = endpoint
  // An error without a cause was sent by the node, and did not arise in the network.
  const responded = !(reply instanceof WeirError) || reply.cause === undefined
  const handshake = responded ? undefined : assessHandshake(observation, endpoint)
  if (handshake !== undefined) return [handshake]
  const isSilent = !responded && endpoint.probe?.protocol === 'grpc'
  if (reply instanceof WeirError && reply.code === ErrorCode.SASL_AUTHENTICATION_FAILED)
    return [failedLogin(observation, endpoint, reply)]
  if (node !== undefined) {
    const described = observation.health?.observation.metadata?.cluster.brokers.find(({ id }) => id === node.id)
    const state =
      described?.state ?? (observation.brokers.find(({ id }) => id === node.id)?.fenced === true ? 'fenced' : 'active')
    const error = responded || workingAddress(observation, node.id) !== undefined ? undefined : reasonOf(endpoint)
    const inactive = inactiveBrokerFindings({ id: node.id, address, state, error }, observation.health)
    if (inactive.length > 0) return inactive
    if (!responded && !isSilent) return [unreachableBroker(observation, endpoint, node.id)]
    const found = replyOf(endpoint)
    if (found?.id !== undefined && (found.kind !== 'broker' || found.id !== node.id)) {
      const message = `Broker ${node.id} advertises ${address}, but that address leads to ${found.kind} ${found.id}.`
      return [
        {
          ...classify('advertised-wrong-node'),
          message,
          nextStep: changeAdvertised(observation, endpoint, node.id)
        }
      ]
    }
  } else if (!responded && !isSilent) return [unreachableBootstrap(observation, endpoint)]
  if (!(reply instanceof WeirError)) return []
  if (isSilent) {
    const message = `The address ${address} is reachable and speaks gRPC, but a request failed (${failureReason(reply)}).`
    const nextStep =
      'Check the load and the log of the node, and that the address does not lead to another gRPC service.'
    return [{ ...classify('node-not-serving'), message, nextStep }]
  }
  const isDenied = reply.code === ErrorCode.CLUSTER_AUTHORIZATION_FAILED
  return [
    {
      ...classify(isDenied ? 'not-authorized' : 'node-not-serving'),
      message: `The node at ${address} responds, but does not serve this client: ${reply.message}.`,
      nextStep: isDenied
        ? 'This address belongs to a controller. Put the address of a broker in `bootstrap`.'
        : 'If it is a broker that has just started, check its `controllers` setting and its log.'
    }
  ]
}

function unreachableBootstrap({ endpoints }: SetupObservation, endpoint: Endpoint): Finding {
  const { address, probe } = endpoint
  const severity = endpoints.some((other) => replyOf(other) !== undefined) ? 'warning' : 'error'
  const message = `The bootstrap address ${address} does not work: ${reasonOf(endpoint)}.`
  if (probe?.protocol !== undefined && probe.protocol !== 'grpc') {
    const setting = probe.protocol === 'kafka' ? 'kafka.listen' : 'http'
    const nextStep =
      `In \`bootstrap\` (or --bootstrap), use the port of the broker's \`listen\` setting instead of ` +
      `\`${setting}\`.`
    return { ...classify('wrong-protocol', severity), message, nextStep }
  }
  const nextStep =
    'Start the node, or correct `bootstrap` (or --bootstrap). A node whose `listen` setting is 127.0.0.1 cannot be ' +
    'reached from other machines, or from outside its container.'
  return { ...classify('bootstrap-unreachable', severity), message, nextStep: limitStep(endpoint) + nextStep }
}

/** A node at its gRPC connection limit cannot be asked about it. */
function limitStep({ probe }: Endpoint): string {
  return probe?.isClosed === true
    ? 'If the node logs "rejected connection", raise the limit that it names. If not: '
    : ''
}

function unreachableBroker(observation: SetupObservation, endpoint: Endpoint, id: number): Finding {
  const change = limitStep(endpoint) + changeAdvertised(observation, endpoint, id)
  // Without a quorum, a broker that is down cannot be fenced.
  if (!hasQuorum(observation.health) && workingAddress(observation, id) === undefined) {
    const message = `Broker ${id} does not respond at ${endpoint.address}: ${reasonOf(endpoint)}.`
    return {
      ...classify('broker-unreachable'),
      message,
      nextStep: `Start it if it is down. Otherwise: ${change}`
    }
  }
  const message =
    `Broker ${id} is running, but this client cannot reach its advertised address ${endpoint.address}: ` +
    `${reasonOf(endpoint)}.${loopbackNote(observation, endpoint)}`
  return { ...classify('advertised-unreachable'), message, nextStep: change }
}

function loopbackNote({ endpoints }: SetupObservation, { address }: Endpoint): string {
  const isRemote = endpoints.some((other) => replyOf(other) !== undefined && !isLoopback(other.address))
  return isRemote && isLoopback(address) ? " A loopback address works only on the broker's own machine." : ''
}

/** Returns a gRPC address at which this client has reached the broker. */
function workingAddress({ endpoints }: SetupObservation, id: number): string | undefined {
  return endpoints.find((endpoint) => replyOf(endpoint)?.kind === 'broker' && replyOf(endpoint)?.id === id)?.address
}

function changeAdvertised(observation: SetupObservation, { address }: Endpoint, id: number): string {
  const current = observation.brokerSettings.get(id)?.get('advertised')?.value ?? address
  const working = workingAddress(observation, id)
  const target =
    working === undefined
      ? '`advertised: HOST:PORT`, with an address at which both clients and other nodes can reach it'
      : `\`advertised: ${working}\`, where this client reaches it, provided that the other nodes can too`
  return (
    `In the configuration of broker ${id}, change \`advertised: ${current}\` to ${target}. ` +
    'Then restart the broker.'
  )
}

function failedLogin({ client }: SetupObservation, { address }: Endpoint, error: WeirError): Finding {
  const nextStep = client.hasToken
    ? "Get a new token, and compare its issuer and audience with the brokers' `sasl.oauthbearer.expected.*` settings."
    : client.user === undefined
      ? "Add `user` and `password` to the client file, or set `tls.cert` to a certificate from the cluster's CA."
      : 'Correct `user` and `password` in the client file. ' +
        `An administrator can set a new password with ${command('user set', client.user)}.`
  const who = client.user === undefined ? 'this client' : `user ${JSON.stringify(client.user)}`
  return {
    ...classify('login-failed'),
    message: `The node at ${address} rejected the login of ${who}: ${error.message}.`,
    nextStep
  }
}

// ---- Kafka and HTTP -----------------------------------------------------------------------------------------

function connectionLimit({ address, node }: Endpoint, limit: string): Finding {
  const change = limit.startsWith('max.connections')
    ? `raise the limit with \`weir config alter broker ${node!.id} --set ${limit.split('=', 1)[0]}=N\`. ` +
      'The open file limit also caps `max.connections`'
    : 'raise the quota with `weir quota set --ip ADDRESS --connections N`'
  return {
    ...classify('connection-limit'),
    message: `Broker ${node!.id} rejects new Kafka connections at ${address}, because it has reached ${limit}.`,
    nextStep: `Look for clients that leak connections, or ${change}.`
  }
}

function unreachableListener(observation: SetupObservation, endpoint: Endpoint): Finding {
  const { address, listener = '', node, protocol } = endpoint
  const { id } = node!
  const name = `${PROTOCOL_NAMES[protocol]} address${listener === '' ? '' : ` for listener ${listener}`}`
  const message =
    `Broker ${id} advertises ${address} as its ${name}, but this client cannot use it: ` +
    `${reasonOf(endpoint)}.${loopbackNote(observation, endpoint)}`
  if (protocol === 'http') {
    const nextStep =
      'To reach the console and the metrics from here, open that port, or change `http: ' +
      `${address}\` in the configuration of broker ${id}.`
    return { ...classify('advertised-unreachable', 'warning'), message, nextStep }
  }
  // A broker with several listeners usually has one that is meant only for another network.
  const hasOther = observation.endpoints.some(
    (other) => other.node?.id === id && other.probe?.protocol === 'kafka' && other.protocol === 'kafka'
  )
  const nextStep = changeKafkaAdvertised(observation, endpoint)
  return hasOther
    ? {
        ...classify('advertised-unreachable', 'info'),
        message: `${message} Another Kafka listener of the broker works from here.`
      }
    : {
        ...classify('advertised-unreachable'),
        message: `${message} Kafka clients here can bootstrap, but then fail.`,
        nextStep
      }
}

function missingListeners({ endpoints }: SetupObservation): Finding[] {
  const kafka = endpoints.filter(({ protocol }) => protocol === 'kafka')
  const brokers = [...new Set(kafka.map(({ node }) => node!.id))]
  return groupBy(kafka, ({ listener = '' }) => listener).flatMap((same): Finding[] => {
    const lacking = brokers.filter((id) => !same.some(({ node }) => node!.id === id))
    const { listener = '' } = same[0]!
    if (lacking.length === 0 || listener === '') return []
    const message =
      `The Kafka listener ${listener} is missing on ${named('broker', lacking)}, ` +
      'so its clients cannot reach the partitions and groups there.'
    const nextStep = `Add ${listener} to \`kafka.listen\` on every broker.`
    return [{ ...classify('listener-missing'), message, nextStep }]
  })
}

function sharedAddress(observation: SetupObservation, endpoint: Endpoint): Finding[] {
  const { address, node, protocol } = endpoint
  const others = observation.endpoints.flatMap((other) =>
    other.protocol === 'kafka' && other.address === address && other.node!.id !== node!.id ? [other.node!.id] : []
  )
  if (protocol !== 'kafka' || others.length === 0 || kafkaAddressFor(observation, endpoint) === address) return []
  const message =
    `Broker ${node!.id} advertises the Kafka address ${address}, as does ${named('broker', others)}, ` +
    'but an address leads to only one broker.'
  return [
    {
      ...classify('advertised-wrong-node'),
      message,
      nextStep: changeKafkaAdvertised(observation, endpoint)
    }
  ]
}

/** Returns the host at which this client reaches the broker, with the port on which its Kafka listener listens. */
function kafkaAddressFor(observation: SetupObservation, { listener = '', node }: Endpoint): string | undefined {
  const listen = observation.brokerSettings.get(node!.id)?.get('kafka.listen')?.value ?? ''
  const port = parseAddress(readListeners(listen)?.get(listener) ?? '')?.port ?? 0
  const working = workingAddress(observation, node!.id)
  return working === undefined || port === 0 ? undefined : `${hostOf(working)}:${port}`
}

function changeKafkaAdvertised(observation: SetupObservation, endpoint: Endpoint): string {
  const { address, listener = '', node } = endpoint
  const setting = observation.brokerSettings.get(node!.id)?.get('kafka.advertised')?.value
  const current = setting ?? writeListeners(new Map([[listener, address]]))
  const guess = kafkaAddressFor(observation, endpoint)
  const addresses = new Map(current === 'auto' ? [] : readListeners(current))
  addresses.set(listener, guess === undefined || guess === address ? 'HOST:PORT' : guess)
  return (
    `In the configuration of broker ${node!.id}, change \`kafka.advertised: ${current}\` to ` +
    `\`kafka.advertised: ${writeListeners(addresses)}\`, or to the address that is forwarded to its \`kafka.listen\` ` +
    'port. Then restart the broker.'
  )
}

// ---- passed checks ------------------------------------------------------------------------------------------

function passedChecks({ client, nowMs }: SetupObservation, working: readonly Endpoint[]): PassedCheck[] {
  const passed: PassedCheck[] = []
  const advertised = working.filter(
    ({ node, probe, reply }) => node?.kind === 'broker' && (probe ?? reply) !== undefined
  )
  for (const same of groupBy(advertised, ({ protocol }) => protocol)) {
    const addresses = list(same.map(({ address }) => address))
    passed.push({ check: 'address', message: `${PROTOCOL_NAMES[same[0]!.protocol]} is reachable at ${addresses}.` })
  }
  const certificates = working.flatMap(({ probe }) => probe?.certificate ?? [])
  const expiries = certificates.map(({ validToMs }) => validToMs)
  const unchecked = certificates.filter(({ chainError }) => chainError !== undefined).length
  if (client.tls !== undefined && expiries.length > 0) {
    const left = durationText(Math.min(...expiries) - nowMs)
    passed.push({
      check: 'tls',
      message:
        `The certificates at ${expiries.length} addresses ${unchecked === 0 ? 'are trusted, ' : ''}` +
        `match their hosts, and are valid for at least ${left}.` +
        (unchecked === 0 ? '' : " The issuer of a listener's own certificate is not checked.")
    })
  }
  const principal = working.map((endpoint) => replyOf(endpoint)?.principal).find((name) => name !== undefined)
  if (principal !== undefined) {
    const message = principal === 'User:ANONYMOUS' ? 'The cluster requires no login.' : `Logged in as ${principal}.`
    passed.push({ check: 'login', message })
  }
  return passed
}
