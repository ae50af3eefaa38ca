// A user's program that exercises every native add-on in one process, and the check of its output.

import { expect } from 'chai'

import type { Finding } from '../../../src/client/types.ts'
import { CODECS } from '../../../src/lib/records/compression.ts'

const CODEC_NAMES = CODECS.map(({ name }) => name)

/** Writes and reads a batch with each codec, and runs `doctor`. Its argument, if any, is the cluster's directory. */
export const ADD_ON_PROGRAM = `
  import { startCluster } from 'weir/testing'

  const cluster = await startCluster({ controllers: 1, brokers: 1, directory: process.argv[2] })
  const weir = await cluster.connect()
  await weir.admin.createTopic({ name: 'codecs', partitions: 1 })
  const filler = ' flight'.repeat(20_000)
  for (const compression of ${JSON.stringify(CODEC_NAMES)}) {
    await weir.producer({ compression }).send({ topic: 'codecs', value: compression + filler })
  }
  const values = []
  for await (const { value } of weir.consumer({ topics: ['codecs'], from: 'start', until: 'end' })) {
    values.push(Buffer.from(value).toString().replace(filler, ''))
  }
  const { findings } = await weir.admin.doctor()
  await cluster.close()
  console.log(JSON.stringify({ values, findings }))`

/** Checks the program's output. `reasons` has a pattern for each add-on that must be reported, and for no other. */
export function expectPortableRun(stdout: string, reasons: Readonly<Record<string, RegExp>>): void {
  const { findings, values } = JSON.parse(stdout) as { values: string[]; findings: Finding[] }
  expect(values).to.deep.equal(CODEC_NAMES)
  const messages = findings.filter(({ code }) => code === 'add-on-missing').map(({ message }) => message)
  const reported = messages.map((message) =>
    /add-on (\S+) is unavailable on this client and on broker 1,/.exec(message)
  )
  expect(
    reported.map((match) => match?.[1]),
    messages.join('\n')
  ).to.deep.equal(Object.keys(reasons))
  for (const [index, reason] of Object.values(reasons).entries()) {
    expect(messages[index]).to.match(reason).and.to.contain('times the CPU time')
  }
}
