// Compares Weir's encoding of Kafka messages with the bytes that Kafka's own classes write.

import { expect } from 'chai'

import { goldenMessages, titleOf, readGolden } from './golden.ts'

describe('Kafka messages', () => {
  it('are encoded to the same bytes as in Kafka (`make kafka-messages` regenerates the reference)', () => {
    const golden = readGolden()
    const messages = goldenMessages()
    expect([...golden.keys()]).to.deep.equal(messages.map(titleOf))
    for (const message of messages) expect(message.hex, titleOf(message)).to.equal(golden.get(titleOf(message)))
  })
})
