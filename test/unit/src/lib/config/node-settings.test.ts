// Tests units, topic defaults and misplaced settings in a node's static configuration, and its live view.

import { expect } from 'chai'

import { loadConfig, type ConfigError } from '../../../../../src/lib/config/config.ts'
import { BROKER_KEYS, CONTROLLER_KEYS, type KeyTable } from '../../../../../src/lib/config/keys.ts'
import { LiveConfig } from '../../../../../src/lib/config/live-config.ts'
import { layerValues, staticEntries, topicConfig, type Layer } from '../../../../../src/lib/config/resolver.ts'
import { TOPIC_KEYS } from '../../../../../src/lib/config/topic-keys.ts'
import { EMPTY_IMAGE, NO_CONFIGS } from '../../../../../src/lib/metadata/image.ts'
import { createLogger } from '../../../../../src/lib/observe/logger.ts'
import { throwing } from '../../../../support/failures.ts'

type Settings = Readonly<Record<string, string>>

const BASE = { 'node.id': '1', 'cluster.id': 'c', listen: 'h:1', 'data.dir': 'd', controllers: '1@h:2' }
const broker = (flags: Settings) => loadConfig(BROKER_KEYS, 'broker', { flags: { ...BASE, ...flags } })
const fileOf = (flags: Settings) => staticEntries(BROKER_KEYS, broker(flags))
const entries = (settings: Settings) => new Map(Object.entries(settings))

function faultOf(table: KeyTable, kind: string, flags: Settings): string {
  return (throwing(() => loadConfig(table, kind, { flags: { ...BASE, ...flags } })) as ConfigError).faults.join()
}

describe('the settings of a node', () => {
  it('accept sizes and durations with a unit', () => {
    for (const [name, text, plain] of [
      ['log.tail.cache.bytes', '64MB', '67108864'],
      ['log.tail.cache.bytes', '1.5 kib', '1536'],
      ['log.scrub.bytes.per.second', '1G/s', '1073741824'],
      ['leader.replication.throttled.rate', '50MB', '52428800'],
      ['drain.timeout.ms', '10s', '10000'],
      ['drain.timeout.ms', '1.1m', '66000'],
      ['offsets.retention.minutes', '2h', '120'],
      ['log.retention.hours', '90d', '2160']
    ] as const) {
      expect(fileOf({ [name]: text }).get(name), text).to.equal(plain)
    }
  })

  it('reject a unit of the wrong kind, an inexact duration and a result that is out of range', () => {
    for (const [name, text] of [
      ['drain.timeout.ms', '1MB'],
      ['drain.timeout.ms', '1M'],
      ['drain.timeout.ms', '1d'],
      ['log.tail.cache.bytes', '10s'],
      ['max.groups', '1k'],
      ['log.retention.hours', '90m'],
      ['log.retention.ms', '-1s'],
      ['log.retention.bytes', '9999999999TB']
    ] as const) {
      expect(faultOf(BROKER_KEYS, 'broker', { [name]: text })).to.include(`${name}="${text}": expected an integer`)
    }
  })

  it('say where a misplaced setting belongs', () => {
    expect(faultOf(BROKER_KEYS, 'broker', { 'num.partitions': '3' })).to.include("move it to the controllers' files")
    expect(faultOf(CONTROLLER_KEYS, 'controller', { 'log.retention.hours': '3' })).to.include("the brokers' files")
    expect(faultOf(BROKER_KEYS, 'broker', { 'retention.ms': '3' })).to.include('its default log.retention.ms')
  })

  it('reject topic defaults that contradict each other', () => {
    const flags = { 'log.cleaner.min.compaction.lag.ms': '2', 'log.cleaner.max.compaction.lag.ms': '1' }
    expect(faultOf(BROKER_KEYS, 'broker', flags)).to.include('is greater than')
  })

  it('prefer the finest unit of a topic default, even if it repeats the built-in default', () => {
    const retentionMs = (flags: Settings) =>
      topicConfig([
        ['topic', NO_CONFIGS],
        ['static', fileOf(flags)]
      ])['retention.ms']
    expect(retentionMs({ 'log.retention.hours': '1' })).to.equal(3_600_000)
    expect(retentionMs({ 'log.retention.hours': '-1' })).to.equal(-1)
    expect(retentionMs({ 'log.retention.hours': '1', 'log.retention.minutes': '2' })).to.equal(120_000)
    expect(retentionMs({ 'log.retention.hours': '1', 'log.retention.ms': '604800000' })).to.equal(604_800_000)
  })

  it('are listed for every layer, in order of precedence', () => {
    const layers: readonly Layer[] = [
      ['topic', entries({ 'retention.ms': '1' })],
      ['broker', entries({ 'log.retention.minutes': '2' })],
      ['cluster', entries({ 'log.retention.ms': '3' })],
      ['static', entries({ 'log.retention.hours': '4' })]
    ]
    expect(layerValues('retention.ms', TOPIC_KEYS['retention.ms'], layers).map(Object.values)).to.deep.equal([
      ['topic', 'retention.ms', '1', '1'],
      ['broker', 'log.retention.minutes', '2', '120000'],
      ['cluster', 'log.retention.ms', '3', '3'],
      ['static', 'log.retention.hours', '4', '14400000'],
      ['default', 'log.retention.ms', '604800000', '604800000']
    ])
  })

  it('follow the metadata, and return to the file when a stored value is removed', () => {
    const lines: string[] = []
    const logger = createLogger({ level: 'warn', destination: { write: (line) => lines.push(line) } })
    const live = new LiveConfig(BROKER_KEYS, broker({ 'log.level': 'warn' }), logger)
    const logsDebugWith = (cluster: Settings, own: Settings) => {
      const configs = { ...EMPTY_IMAGE.configs, cluster: entries(cluster), brokers: new Map([[1, entries(own)]]) }
      live.update({ ...EMPTY_IMAGE, featureLevel: 2, configs }, 1)
      const count = lines.length
      logger.debug('probe')
      return [live.values['log.level'], lines.length > count]
    }
    expect(logsDebugWith({ 'log.level': 'debug' }, {})).to.deep.equal(['debug', true])
    expect(logsDebugWith({ 'log.level': 'debug' }, { 'log.level': 'error' })).to.deep.equal(['error', false])
    expect(logsDebugWith({}, {})).to.deep.equal(['warn', false])
  })
})
