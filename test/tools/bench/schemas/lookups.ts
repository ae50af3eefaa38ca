// Measures the latency of `GET /schemas/ids/N` for random ids. The registries take turns, one request at a time over
// kept-alive connections, so that other load affects them equally.

import { randomInt, randomUUID } from 'node:crypto'
import { get, type IncomingMessage } from 'node:http'
import { text } from 'node:stream/consumers'

import { externalRegistry } from '../../../../src/client/schema/external-registry.ts'
import { median } from '../../../support/numbers.ts'
import { numberedSchema, settledCoordinator } from '../../../support/registry-cluster.ts'
import type { Row } from '../comparison.ts'
import { reduced } from '../peers/kafka/options.ts'
import { subjectOf, type FilledRegistry } from './filled-registry.ts'

/** The first half of the requests is a warm-up. */
const REQUESTS = reduced(3_000)
const REQUESTS_PER_TURN = 50

interface Target {
  readonly name: string
  readonly url: string
  readonly ids: readonly number[]
}

export async function lookupRows(
  small: FilledRegistry,
  large: FilledRegistry,
  peer: string | undefined
): Promise<Row[]> {
  const rows: Row[] = []
  for (const isCoordinator of [true, false])
    rows.push({
      ...(await compare(await targetOf(large, isCoordinator), await targetOf(small, isCoordinator))),
      goal: '≤ 1.2'
    })
  return peer === undefined ? rows : [...rows, await compareWithPeer(await targetOf(small, true), peer)]
}

async function targetOf({ cluster, ids, name, weir }: FilledRegistry, isCoordinator: boolean): Promise<Target> {
  const coordinator = await settledCoordinator(cluster, weir)
  const url = cluster.schemaRegistries[cluster.brokers.findIndex((node) => (node === coordinator) === isCoordinator)]!
  return { name: `${name}, ${isCoordinator ? 'coordinator' : 'other broker'}`, url, ids }
}

async function compareWithPeer(ours: Target, url: string): Promise<Row> {
  const peer = externalRegistry({ url })
  const prefix = `bench-${randomUUID()}-`
  try {
    const ids: number[] = []
    for (const number of ours.ids.keys())
      ids.push(
        (await peer.register(prefix + subjectOf(number, ours.ids.length), { schema: numberedSchema(number) })).id
      )
    const theirs = { name: 'PEER', url, ids }
    // Our registry is warm from the earlier rows.
    await compare(theirs, theirs)
    return await compare(ours, theirs)
  } finally {
    for (const subject of (await peer.listSubjects()).filter((name) => name.startsWith(prefix))) {
      for (const permanent of [false, true]) await peer.deleteSubject(subject, { permanent })
    }
    peer.close()
  }
}

async function compare(one: Target, other: Target): Promise<Row> {
  const sides = [one, other].map((target) => ({ target, times: [] as number[] }))
  for (let sent = 0; sent < 2 * REQUESTS; sent++) {
    const { target, times } = sides[Math.floor(sent / REQUESTS_PER_TURN) % 2]!
    times.push(await timeLookup(target))
  }
  const [value, against] = sides.map(({ times }) => median(times.slice(REQUESTS / 2)) * 1_000)
  return { label: `${one.name}: median lookup by id, µs`, value: value!, against: [other.name, against!] }
}

async function timeLookup({ ids, url }: Target): Promise<number> {
  const number = randomInt(ids.length)
  const beganMs = performance.now()
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    const request = get(`${url}/schemas/ids/${ids[number]}`, { timeout: 60_000 }, resolve)
    request.on('error', reject).on('timeout', () => request.destroy())
  })
  const body = await text(response)
  const elapsedMs = performance.now() - beganMs
  if ((JSON.parse(body) as { schema?: string }).schema === numberedSchema(number)) return elapsedMs
  throw new Error(`unexpected response from ${url} for id ${ids[number]}: ${body}`)
}
