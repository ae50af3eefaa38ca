// Starts gRPC listeners with or without TLS, and closes them and their clients after each test.

import { secureNodes } from '../../../../../src/cli/secure/secure-files.ts'
import { noop } from '../../../../../src/lib/base/async.ts'
import type { MemoryBudget } from '../../../../../src/lib/base/memory/memory-budget.ts'
import { Certificates } from '../../../../../src/lib/os/certificates.ts'
import type { Handler, Listener } from '../../../../../src/lib/ports.ts'
import type { ListenerLimits } from '../../../../../src/lib/rpc/connection-limits.ts'
import { grpcNetwork } from '../../../../../src/lib/rpc/grpc-network.ts'
import { failOnInternalError } from '../../../../support/fake-ports.ts'
import { until } from '../../../../support/ledger.ts'
import { scratch } from '../../../../support/scratch.ts'
import { FrameClient } from './frame-client.ts'

interface ListenerSetup {
  /** If true, the listener uses TLS, and clients must authenticate. */
  readonly isSecure?: boolean
  readonly memory?: MemoryBudget
  readonly limits?: Partial<ListenerLimits>
}

export interface TestListener extends Listener {
  /** The CA's certificate, if the listener is secure. */
  readonly ca: string | undefined
  /** The reasons for which connections were closed, which a node logs. */
  readonly warnings: string[]
  readonly connect: () => FrameClient
}

/** Call it in a `describe` block. */
export function listenerFixture(name: string) {
  const newDir = scratch(name)
  const cleanUps: (() => unknown)[] = []
  let certificates: Certificates
  before(async () => {
    const secured = await secureNodes(newDir(), 'c1', [{ kind: 'broker', id: 1, hosts: ['127.0.0.1'] }], 30)
    const { 'tls.cert.file': cert = '', 'tls.ca.file': ca = '' } = secured.get('broker-1')!
    certificates = new Certificates({ cert, key: cert, ca, crl: '' })
  })
  afterEach(async () => {
    for (const cleanUp of cleanUps.splice(0).toReversed()) await cleanUp()
  })
  const listen = async (handlers: readonly Handler[], setup: ListenerSetup = {}): Promise<TestListener> => {
    const warnings: string[] = []
    const accept = { certificates, clusterId: 'c1', allowsPlain: false, needsCertificate: false, onRejected: noop }
    const onClosed = (_peer: string, reason: string) => void warnings.push(reason)
    const listener = await grpcNetwork({
      tls: { dial: undefined, accept: setup.isSecure === true ? accept : undefined },
      limits: { connections: 100, connectionsPerAddress: 100, streams: 1_000, onClosed, ...setup.limits },
      onInternalError: failOnInternalError
    }).listen('127.0.0.1:0', handlers, setup.memory)
    cleanUps.push(() => listener.close(0))
    const ca = setup.isSecure === true ? String(certificates.current.pem.ca) : undefined
    const connect = () => {
      const client = new FrameClient(listener.address, ca)
      cleanUps.push(() => client.socket.destroy())
      return client
    }
    return { ...listener, ca, warnings, connect }
  }
  return { listen, afterTest: (cleanUp: () => unknown) => void cleanUps.push(cleanUp) }
}

/** Calls `step` until `holds` returns true. */
export function eventually(holds: () => boolean, step: () => unknown = noop, timeoutMs?: number): Promise<void> {
  return until(async () => {
    await step()
    return holds() ? undefined : `not true: ${String(holds)}`
  }, timeoutMs)
}
