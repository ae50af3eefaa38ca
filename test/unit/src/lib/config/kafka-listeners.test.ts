// Tests the configuration of multiple Kafka listeners, including inconsistent settings.

import { expect } from 'chai'

import { readListeners, writeListeners } from '../../../../../src/lib/base/listeners.ts'
import { kafkaListeners, type KafkaListenConfig } from '../../../../../src/lib/config/kafka-listeners.ts'

describe('Kafka listeners', () => {
  const read = (more: Partial<KafkaListenConfig>) =>
    kafkaListeners({
      'kafka.listen': 'h:1',
      'kafka.advertised': 'auto',
      'kafka.security': '',
      'tls.mode': 'off',
      'tls.client.auth': 'required',
      'sasl.enabled.mechanisms': '',
      ...more
    })

  it('each have a name, an address and a security protocol', () => {
    expect(read({})).to.deep.equal([{ name: '', address: 'h:1', advertised: 'auto', protocol: 'PLAINTEXT' }])
    expect(read({ 'kafka.listen': '' })).to.deep.equal([])
    expect(
      read({
        'kafka.listen': 'IN://h:1, OUT://[::]:2',
        'kafka.advertised': 'OUT://k:3',
        'kafka.security': 'OUT:SASL_SSL',
        'tls.mode': 'required',
        'sasl.enabled.mechanisms': 'PLAIN'
      })
    ).to.deep.equal([
      { name: 'IN', address: 'h:1', advertised: 'auto', protocol: 'SSL' },
      { name: 'OUT', address: '[::]:2', advertised: 'k:3', protocol: 'SASL_SSL' }
    ])
  })

  it('are rejected when their settings are inconsistent', () => {
    for (const [wrong, reason] of [
      [{ 'kafka.listen': 'A://h:1,A://h:2' }, 'names must be unique'],
      [{ 'kafka.listen': 'A://h:1', 'kafka.advertised': 'B://h:2' }, 'listener "B" in kafka.advertised is not defined'],
      [{ 'kafka.listen': 'A://h:1', 'kafka.advertised': 'h:2' }, 'listener "" in kafka.advertised is not defined'],
      [{ 'kafka.listen': 'A://h:1', 'kafka.security': 'A:SSL' }, 'requires TLS'],
      [{ 'kafka.listen': 'A://h:1', 'kafka.security': 'A:SASL_PLAINTEXT' }, 'requires sasl.enabled.mechanisms']
    ] as const)
      expect(() => read(wrong)).to.throw(reason)
  })

  it('round-trip through parsing and formatting', () => {
    for (const text of ['', 'h:1', 'A://h:1', 'A://h:1,B://[::1]:2']) {
      expect(writeListeners(readListeners(text)!)).to.equal(text)
    }
    expect(readListeners('A://h:1,h:2')).to.equal(undefined)
  })
})
