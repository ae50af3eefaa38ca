// Tests that the list of intended differences does not hide unrelated differences.

import { expect } from 'chai'

import { ErrorCode } from '../../../src/lib/base/error-code.ts'
import { NO_UUID } from '../../../src/lib/kafka/schema.ts'
import { classify } from './classify.ts'
import { differencesOf } from './compare.ts'
import { readCorpus } from './corpus.ts'
import { identityOf } from './fields.ts'
import { INTENDED_DIFFERENCES } from './intended-differences.ts'
import { isStruct, requestOf, type StepOutcome, type Struct } from './script.ts'
import { lastTrimOf } from './share-history.ts'

const UNKNOWN_SERVER_ERROR = -1
const corpus = readCorpus('random')

type FieldMutation = (value: unknown, field: string) => unknown

function changed(value: unknown, change: FieldMutation, field = ''): unknown {
  if (Array.isArray(value)) return value.map((one) => changed(one, change, field))
  if (!isStruct(value)) return change(value, field)
  return Object.fromEntries(Object.entries(value).map(([name, one]) => [name, changed(one, change, name)]))
}

/**
 * Applies `change` to every recorded response. Returns the fields whose change is accepted as an intended difference
 * from Kafka.
 */
function allowed(change: FieldMutation): string[] {
  const found = new Set<string>()
  for (const { exchanges } of corpus) {
    const steps = exchanges.map(({ step }) => step)
    for (const [index, { step, outcome }] of exchanges.entries()) {
      const request = requestOf(step, steps)
      if (request === undefined) continue
      const wrong = changed(outcome, change) as StepOutcome
      for (const one of differencesOf(request, outcome, wrong, exchanges.slice(0, index))) {
        const entry = INTENDED_DIFFERENCES.find(({ allows }) => allows?.(one) === true)
        if (entry !== undefined) found.add(`${one.api} ${one.path}: ${entry.here.slice(0, 60)}`)
      }
    }
  }
  return [...found]
}

describe('intended differences from Kafka', function () {
  this.timeout(120_000)

  it('do not allow UNKNOWN_SERVER_ERROR in any recorded response', () => {
    expect(allowed((value, field) => (/errorCode$/i.test(field) ? UNKNOWN_SERVER_ERROR : value))).to.deep.equal([])
  })

  it('do not allow an arbitrary number in any recorded response', () => {
    // Do not change the fields that identify a list element. Otherwise the element would be reported as missing, and
    // its other fields would not be compared.
    expect(
      allowed((value, field) =>
        typeof value === 'number' && !/errorCode$/i.test(field) && identityOf({ [field]: value }).length === 0
          ? 424_242
          : value
      )
    ).to.deep.equal([])
  })

  it('allow other differences in the item that changes broker state, but not in other items', () => {
    const configs = [{ name: 'segment.bytes', value: '60000' }]
    const step = {
      id: 1,
      kind: 'send',
      connection: 'admin#1',
      api: 'CreateTopics',
      version: 7,
      request: {
        topics: [
          { name: 'small', configs },
          { name: 'other', configs: [] }
        ]
      }
    } as const
    const respond = (errorCode: number, numPartitions: number) => ({
      topics: ['small', 'other'].map((name) => ({ name, errorCode, numPartitions }))
    })
    const { unlisted } = classify(differencesOf(step, respond(ErrorCode.INVALID_CONFIG, -1), respond(0, 1), []))
    expect(unlisted.map(({ kafkaParents: [topic], path }) => [topic!['name'], path])).to.deep.equal([
      ['other', 'topics.errorCode'],
      ['other', 'topics.numPartitions']
    ])
  })

  it('do not attribute a trim to a re-created topic with the same name', () => {
    const call = (api: string, topic: Struct) => ({
      step: { id: 1, kind: 'send', connection: 'admin#1', api, version: 0, request: {} } as const,
      outcome: { topics: [{ name: 't', errorCode: 0, ...topic }] }
    })
    const trim = { partitionIndex: 0, lowWatermark: 5, errorCode: 0 }
    const history = [
      call('CreateTopics', { topicId: 'old' }),
      call('DeleteRecords', { partitions: [trim] }),
      call('CreateTopics', { topicId: 'new' })
    ]
    expect(lastTrimOf(history, 'old', 0)).to.deep.equal(trim)
    expect(lastTrimOf(history, 'new', 0)).to.equal(undefined)
    history.push(call('DeleteRecords', { partitions: [{ ...trim, lowWatermark: 9 }] }))
    expect(lastTrimOf(history, 'old', 0)).to.deep.equal(trim)
    expect(lastTrimOf(history, 'new', 0)).to.include({ lowWatermark: 9 })
  })

  it('allow the id symbol of a topic to shift only if one broker rejects another topic of the request', () => {
    const step = { id: 1, kind: 'send', connection: 'admin#1', api: 'CreateTopics', version: 7, request: {} } as const
    const created = (name: string, topicId: string) => ({ name, topicId, errorCode: 0 })
    const rejected = { name: 'a.b', topicId: NO_UUID, errorCode: ErrorCode.INVALID_TOPIC_EXCEPTION }
    const kafka = { topics: [created('a.b', 'first'), created('a_b', 'second')] }
    const unlisted = (...topics: Struct[]) =>
      classify(differencesOf(step, kafka, { topics }, [])).unlisted.map(({ path }) => path)
    expect(unlisted(rejected, created('a_b', 'first'))).to.deep.equal([])
    expect(unlisted(rejected, created('a_b', NO_UUID))).to.deep.equal(['topics.topicId'])
    expect(unlisted(created('a.b', 'first'), created('a_b', 'first'))).to.deep.equal(['topics.topicId'])
  })
})
