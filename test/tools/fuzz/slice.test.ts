// Runs a short, seeded subset of `make fuzz`. The subset excludes the largest requests, which still block the event
// loop in some APIs.

import { expect } from 'chai'
import * as fc from 'fast-check'

import { conversations, validStep } from './conversation.ts'
import { Fuzzer } from './fuzzer.ts'
import { LISTENERS } from './listeners.ts'
import { fieldsByPath, isAddress } from './message.ts'
import { buildRequest } from './request-builder.ts'
import { runSlice } from './slice.ts'
import { IssuedValues } from './vocabulary.ts'

describe('fuzzer', () => {
  it('finds no violation on any listener, and exercises both valid and malformed requests', async () => {
    const fuzzer = new Fuzzer({ sizes: 'small', shrinkMs: 0 })
    try {
      expect([...(await runSlice(fuzzer, 1)), ...(await fuzzer.finish(LISTENERS[0]!))]).to.deep.equal([])
    } finally {
      await fuzzer.close()
    }
    for (const name of ['kafka', 'broker-grpc', 'controller-grpc']) {
      const outcomes = Object.values(fuzzer.reports.get(name)!.outcomes)
      expect(
        outcomes.filter(({ accepted }) => accepted > 0),
        `${name}: message types that were accepted`
      ).to.have.length.above(5)
      expect(
        outcomes.filter(({ closed }) => closed > 0),
        `${name}: message types that closed the connection`
      ).to.have.length.above(5)
    }
  })

  it('recognizes every gRPC field whose name suggests an address', () => {
    const fields = LISTENERS.filter(({ name }) => name.endsWith('-grpc'))
      .flatMap(({ protocol }) => protocol.messages.flatMap(({ versions }) => fieldsByPath(versions[0]!)))
      .filter(([, { kind, name }]) => kind === 'string' && /address|endpoint|url/i.test(name))
    expect(fields.map(([path]) => path)).to.include.members(['source.addresses', 'source.tokenEndpoint', 'url'])
    expect(fields.filter(([, field]) => !isAddress(field)).map(([path]) => path)).to.deep.equal([])
  })

  it('leaves a URL empty, even in a list whose items it varies', () => {
    const fields = [
      { name: 'archives', kind: 'struct', repeated: true, fields: [{ name: 'url', kind: 'string' }] }
    ] as const
    const edits = [{ path: 'archives', change: { to: 'list', count: 2, vary: 0 } }] as const
    const subject = {
      topic: 't',
      topicId: '',
      leaderEpoch: 0,
      fresh: 'f',
      clusterId: 'c',
      brokerAddress: '',
      brokerEpoch: 0
    }
    const context = { subject, issued: new IssuedValues(), elementsMax: 100, accepted: new Set<string>() }
    const empty = { url: Buffer.alloc(0) }
    expect(buildRequest({ ...validStep('Any'), edits }, fields, context)).to.deep.equal({ archives: [empty, empty] })
  })

  it('never changes an address that a node may connect to', () => {
    const { identities, protocol } = LISTENERS.find(({ name }) => name === 'controller-grpc')!
    const messages = protocol.messages.filter(({ versions }) =>
      fieldsByPath(versions[0]!).some(([, field]) => isAddress(field))
    )
    expect(messages.map(({ name }) => name)).to.include('BrokerLink/Register')
    const arbitrary = conversations({ ...protocol, messages, openings: [] }, identities, 'all')
    for (const { corruptions, edits } of fc
      .sample(arbitrary, { seed: 1, numRuns: 200 })
      .flatMap(({ steps }) => steps)) {
      expect(corruptions).to.deep.equal([])
      expect(edits.filter(({ change, path }) => /address/i.test(path) || change.to === 'wrong length')).to.deep.equal(
        []
      )
    }
  })
})
