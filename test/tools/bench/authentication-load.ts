// A load generator process that authenticates to a cluster with SCRAM at a fixed rate until its stdin closes. It prints
// one line when the warm-up is complete. Before it exits, it prints a JSON report of the period after the warm-up.

import { createHmac, randomBytes } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { createSecureContext } from 'node:tls'

import { readClientFile } from '../../../src/client/index.ts'
import { saslAuthenticate, saslHandshake } from '../../../src/lib/kafka/messages/cluster-messages.ts'
import { keysOf, saltedPassword } from '../../../src/lib/os/scram.ts'
import { KafkaClient } from '../../support/kafka-client.ts'

export const AUTHENTICATION_LOAD = 'login-load'
const MECHANISM = 'SCRAM-SHA-256'
const TICK_MS = 10
const CONNECTIONS = 30
const WARM_UP_MS = 3_000

/** `open` re-authenticates on existing connections. `new` opens a connection with a full TLS handshake each time. */
export type ConnectionMode = 'open' | 'new'

export interface AuthenticationReport {
  readonly succeeded: number
  readonly failed: number
  readonly ms: number
  /** The CPU time that the load generator used. */
  readonly cpuMs: number
}

/**
 * The arguments are a client file with credentials, the Kafka addresses, the rate per second and the connection mode.
 */
export async function runAuthenticationLoad([
  file,
  addresses,
  perSecond,
  connections
]: readonly string[]): Promise<void> {
  const { password = '', tls, user = '' } = readClientFile(file!)
  const brokers = addresses!.split(',')
  /** The salted password is cached because it is slow to derive. Real clients derive it once per connection. */
  let salted: Promise<Buffer> | undefined

  async function authenticate(client: KafkaClient): Promise<void> {
    await client.send(saslHandshake, 1, { mechanism: MECHANISM })
    const exchange = async (text: string) => {
      const { authBytes, errorMessage } = await client.send(saslAuthenticate, 2, { authBytes: Buffer.from(text) })
      if (errorMessage !== null) throw new Error(errorMessage)
      return Buffer.from(authBytes).toString()
    }
    const first = `n=${user},r=${randomBytes(12).toString('hex')}`
    const challenge = await exchange(`n,,${first}`)
    const [, nonce, salt, iterations] = /^r=(.*),s=(.*),i=(\d+)$/.exec(challenge)!
    salted ??= saltedPassword(MECHANISM, password, Buffer.from(salt!, 'base64'), Number(iterations))
    const key = createHmac('sha256', await salted)
      .update('Client Key')
      .digest()
    const final = `c=biws,r=${nonce}`
    const signature = createHmac('sha256', keysOf(MECHANISM, await salted).storedKey)
      .update(`${first},${challenge},${final}`)
      .digest()
    const proof = Buffer.from(key.map((byte, index) => byte ^ signature[index]!))
    await exchange(`${final},p=${proof.toString('base64')}`)
  }

  // All connections share one TLS context, because creating one is slow.
  const secureContext = createSecureContext({ ca: readFileSync(tls!.ca!) })
  await atRate(
    Number(perSecond),
    await Promise.all(
      Array.from({ length: CONNECTIONS }, async (_, index) => {
        const connect = () => KafkaClient.connect(brokers[index % brokers.length]!, { secureContext })
        const open = connections === 'open' ? await connect() : undefined
        return async () => {
          const client = open ?? (await connect())
          await authenticate(client).finally(() => {
            if (open === undefined) client.close()
          })
        }
      })
    )
  )
}

/** Calls the functions in `idle` at a total rate of `perSecond`. Each function has at most one call in progress. */
async function atRate(perSecond: number, idle: (() => Promise<void>)[]): Promise<void> {
  const begin = () => ({ started: 0, succeeded: 0, failed: 0, beganMs: performance.now(), cpu: process.cpuUsage() })
  let run = begin()
  const startDue = () => {
    while (run.started < ((performance.now() - run.beganMs) * perSecond) / 1000 && idle.length > 0) {
      const authenticate = idle.shift()!
      run.started++
      authenticate()
        .then(
          () => {
            run.succeeded++
          },
          () => {
            run.failed++
          }
        )
        .finally(() => {
          idle.push(authenticate)
          startDue()
        })
    }
  }
  setInterval(startDue, TICK_MS)
  await sleep(WARM_UP_MS)
  run = begin()
  process.stdout.write('warm\n')
  await new Promise((resolve) => {
    process.stdin.resume().once('end', resolve)
  })
  const { system, user } = process.cpuUsage(run.cpu)
  const report: AuthenticationReport = {
    succeeded: run.succeeded,
    failed: run.failed,
    ms: performance.now() - run.beganMs,
    cpuMs: (system + user) / 1000
  }
  process.stdout.write(`${JSON.stringify(report)}\n`, () => {
    process.exit()
  })
}
