// Tests the commands that create topics, add partitions and delete topics. Checks the metadata records that they
// generate and the errors that they return.

import { expect } from 'chai'

import type { CommandOf, NewTopic } from '../../../../controller/state/commands.ts'
import { topicByName } from '../../../../src/lib/metadata/image.ts'
import { creation, nameOf, newTopic, StateCluster } from './cluster.ts'

describe('create topics', () => {
  it('writes the topic, its partitions and its configuration', () => {
    const cluster = new StateCluster().brokers(1, 2)
    const result = cluster.create('t', {
      topicId: 'id',
      assignment: [
        [1, 2],
        [2, 1]
      ],
      configs: [{ key: 'retention.ms', value: '5' }]
    })
    expect(result).to.deep.equal({
      name: 't',
      fault: undefined,
      topicId: 'id',
      partitions: 2,
      replicationFactor: 2
    })
    const state = { leaderEpoch: 0, partitionEpoch: 0, adding: [], removing: [], leaderRecovering: false }
    expect(cluster.records).to.deep.equal([
      { kind: 'topic', topicId: 'id', name: 't' },
      { kind: 'partition', topicId: 'id', partition: 0, replicas: [1, 2], isr: [1, 2], leader: 1, ...state },
      { kind: 'partition', topicId: 'id', partition: 1, replicas: [2, 1], isr: [2, 1], leader: 2, ...state },
      { kind: 'config', scope: 'topic', name: 'id', key: 'retention.ms', value: '5' }
    ])
  })

  it('uses the defaults, and caps the default replication factor at the cluster size', () => {
    const cluster = new StateCluster().brokers(1, 2)
    const result = cluster.create('t', {}, { defaults: { partitions: 4, replicationFactor: 3 } })
    expect(result).to.include({ partitions: 4, replicationFactor: 2 })
  })

  it('excludes fenced and draining brokers from the ISR and from leadership', () => {
    const cluster = new StateCluster().brokers(1, 2, 3)
    cluster.fence(1)
    cluster.run({ kind: 'drainBroker', brokerId: 2 })
    cluster.create('t', { assignment: [[1, 2, 3]] })
    expect(cluster.partition())
      .to.include({ leader: 3 })
      .and.deep.include({ isr: [3] })
  })

  const three = () => new StateCluster().brokers(1, 2, 3)
  const full = () => {
    const cluster = three()
    cluster.create('a.b')
    return cluster
  }
  type Command = Partial<CommandOf<'createTopics'>>
  const rejections: readonly [string, string, () => StateCluster, Partial<NewTopic>, Command?][] = [
    ['an empty name', 'INVALID_TOPIC_EXCEPTION', three, { name: '' }],
    ['.', 'INVALID_TOPIC_EXCEPTION', three, { name: '.' }],
    ['..', 'INVALID_TOPIC_EXCEPTION', three, { name: '..' }],
    ['a slash', 'INVALID_TOPIC_EXCEPTION', three, { name: 'a/b' }],
    ['a newline', 'INVALID_TOPIC_EXCEPTION', three, { name: 'a\n' }],
    ['250 characters', 'INVALID_TOPIC_EXCEPTION', three, { name: 'x'.repeat(250) }],
    ['249 characters', '', three, { name: 'x'.repeat(249) }],
    ['the name of an Object.prototype property', '', three, { name: '__proto__' }],
    ['an existing name', 'TOPIC_ALREADY_EXISTS', full, { name: 'a.b' }],
    ['a name that differs from an existing one only in . and _', 'INVALID_TOPIC_EXCEPTION', full, { name: 'a_b' }],
    ['a name that also differs in other characters', '', full, { name: 'a_c' }],
    ['-1 partitions', 'INVALID_PARTITIONS', three, { partitions: -1 }],
    ['10001 partitions', 'INVALID_PARTITIONS', three, { partitions: 10_001, replicationFactor: 1 }],
    ['10000 partitions', '', three, { partitions: 10_000, replicationFactor: 1 }],
    ['more partitions than max.partitions', 'POLICY_VIOLATION', full, { partitions: 10 }, { partitionsMax: 10 }],
    ['exactly max.partitions partitions', '', full, { partitions: 9 }, { partitionsMax: 10 }],
    ['replication factor -1', 'INVALID_REPLICATION_FACTOR', three, { replicationFactor: -1 }],
    ['more replicas than brokers', 'INVALID_REPLICATION_FACTOR', three, { replicationFactor: 4 }],
    ['no broker at all', 'INVALID_REPLICATION_FACTOR', () => new StateCluster(), {}],
    ['an unknown key', 'INVALID_CONFIG', three, { configs: [{ key: 'retention', value: '1' }] }],
    ['an invalid value', 'INVALID_CONFIG', three, { configs: [{ key: 'retention.ms', value: 'x' }] }],
    ['an empty replica list', 'INVALID_REPLICA_ASSIGNMENT', three, { assignment: [[1], []] }],
    ['replica lists of different lengths', 'INVALID_REPLICA_ASSIGNMENT', three, { assignment: [[1], [1, 2]] }],
    ['a duplicate broker', 'INVALID_REPLICA_ASSIGNMENT', three, { assignment: [[1, 1]] }],
    ['an unknown broker', 'INVALID_REPLICA_ASSIGNMENT', three, { assignment: [[1, 4]] }],
    ['an assignment with a different partition count', 'INVALID_REQUEST', three, { assignment: [[1]], partitions: 2 }],
    [
      'an assignment with a different replication factor',
      'INVALID_REQUEST',
      three,
      { assignment: [[1]], replicationFactor: 2 }
    ],
    ['an assignment with matching counts', '', three, { assignment: [[1, 2]], partitions: 1, replicationFactor: 2 }]
  ]
  for (const [what, expected, start, topic, command] of rejections) {
    it(`${expected === '' ? 'accepts' : 'rejects'} ${what}${expected === '' ? '' : `: ${expected}`}`, () => {
      const cluster = start()
      expect(nameOf(cluster.create('t', topic, command))).to.equal(expected)
      expect(cluster.records.length > 0).to.equal(expected === '')
    })
  }

  it('rejects a topic when every broker in the assignment, or in the cluster, is fenced', () => {
    const cluster = three()
    cluster.fence(1)
    expect(nameOf(cluster.create('t', { assignment: [[1]] }))).to.equal('INVALID_REPLICA_ASSIGNMENT')
    cluster.fence(2)
    cluster.fence(3)
    expect(nameOf(cluster.create('t'))).to.equal('INVALID_REPLICATION_FACTOR')
  })

  it('checks each topic of a request against the cluster and the topics before it', () => {
    const cluster = three()
    const results = cluster.run(creation(['a', '/', 'a', 'x.y', 'x_y', 'b'].map(newTopic)))
    expect(results.map(nameOf)).to.deep.equal([
      '',
      'INVALID_TOPIC_EXCEPTION',
      'INVALID_REQUEST',
      '',
      'INVALID_TOPIC_EXCEPTION',
      ''
    ])
    expect([...cluster.image.topicIdByName.keys()]).to.deep.equal(['a', 'x.y', 'b'])
  })

  it('creates at most 10000 partitions with one request', () => {
    const results = three().run(
      creation(['a', 'b', 'c'].map((name) => ({ ...newTopic(name), partitions: 4000, replicationFactor: 1 })))
    )
    expect(results.map(nameOf)).to.deep.equal(['', '', 'INVALID_PARTITIONS'])
  })

  it('writes nothing when validateOnly is set', () => {
    const cluster = three()
    expect(cluster.create('t', {}, { validateOnly: true })).to.include({ fault: undefined, topicId: '', partitions: 1 })
    expect(cluster.records).to.deep.equal([])
  })
})

describe('brokers with a replica limit', () => {
  it('never exceed the limit, which the error reports, while other topics in the request are created', () => {
    const cluster = new StateCluster().brokers(1, 2)
    cluster.create('old', { partitions: 4, replicationFactor: 2 })
    const limits = { replicas: new Map([[2, 10]]), full: [] }
    const [big, small] = cluster.run(
      creation(
        [
          { ...newTopic('big'), partitions: 7, replicationFactor: 2 },
          { ...newTopic('small'), partitions: 6, replicationFactor: 2 }
        ],
        { limits }
      )
    )
    expect(big!.fault!.message).to.match(/broker 2 has 4 replicas, and 7 more would exceed max.replicas=10/)
    expect(nameOf(small)).to.equal('')
    const grown = cluster.run({
      kind: 'addPartitions',
      topics: [{ name: 'old', total: 5 }],
      partitionsMax: 100,
      seed: 1,
      limits
    })
    expect(grown.map(nameOf)).to.deep.equal(['POLICY_VIOLATION'])
    expect(cluster.records).to.deep.equal([])
  })
})

describe('delete topics and add partitions', () => {
  it('gives a re-created topic a higher leader epoch than any earlier topic with that name', () => {
    const cluster = new StateCluster().brokers(1, 2)
    const epochs = () => topicByName(cluster.image, 't')!.partitions.map(({ leaderEpoch }) => leaderEpoch)
    let highest = -1
    for (let round = 0; round < 3; round++) {
      cluster.create('t', {
        assignment: [
          [1, 2],
          [2, 1]
        ]
      })
      expect(Math.min(...epochs())).to.be.greaterThan(highest)
      for (const id of [1, 2]) {
        cluster.fence(id)
        cluster.unfence(id)
      }
      cluster.run({
        kind: 'addPartitions',
        topics: [{ name: 't', total: 3, assignment: [[1, 2]] }],
        partitionsMax: 9,
        seed: 1
      })
      highest = Math.max(...epochs())
      cluster.run({ kind: 'deleteTopics', names: ['t'] })
    }
  })

  it('removes a topic and its configuration, only once if the name is duplicated', () => {
    const cluster = new StateCluster().brokers(1)
    cluster.create('t', { topicId: 'id', configs: [{ key: 'retention.ms', value: '5' }] })
    const results = cluster.run({ kind: 'deleteTopics', names: ['t', 'nope', 't'] })
    expect(results.map(nameOf)).to.deep.equal(['', 'UNKNOWN_TOPIC_OR_PARTITION', ''])
    expect(cluster.records).to.deep.equal([{ kind: 'removeTopic', topicId: 'id' }])
    expect(cluster.image.configs.topics.size).to.equal(0)
  })

  it('adds partitions after the existing ones, spread evenly over the brokers', () => {
    const cluster = new StateCluster().brokers(1, 2, 3)
    cluster.create('t', { assignment: [[1], [1], [2]] })
    const results = cluster.run({
      kind: 'addPartitions',
      topics: [{ name: 't', total: 6 }],
      partitionsMax: 100,
      seed: 1
    })
    expect(results.map(nameOf)).to.deep.equal([''])
    const leaders = [0, 1, 2, 3, 4, 5].map((index) => cluster.partition('t', index).leader)
    expect(leaders.slice(0, 3)).to.deep.equal([1, 1, 2])
    expect(leaders.toSorted((a, b) => a - b)).to.deep.equal([1, 1, 2, 2, 3, 3])
  })

  it('adds partitions on the given brokers, or only validates the request', () => {
    const cluster = new StateCluster().brokers(1, 2, 3)
    cluster.create('t', { assignment: [[1, 2]] })
    const add = (assignment: readonly (readonly number[])[], validateOnly = false) =>
      cluster
        .run({
          kind: 'addPartitions',
          topics: [{ name: 't', total: 3, assignment }],
          partitionsMax: 100,
          seed: 1,
          validateOnly
        })
        .map(nameOf)
    for (const wrong of [
      [[3, 1]],
      [[3, 1], [3]],
      [
        [3, 1],
        [3, 3]
      ],
      [
        [3, 1],
        [3, 4]
      ]
    ]) {
      expect(add(wrong)).to.deep.equal(['INVALID_REPLICA_ASSIGNMENT'])
    }
    expect(
      add(
        [
          [3, 1],
          [2, 3]
        ],
        true
      )
    ).to.deep.equal([''])
    expect(cluster.image.topics.get(cluster.topicId())!.partitions).to.have.length(1)
    expect(
      add([
        [3, 1],
        [2, 3]
      ])
    ).to.deep.equal([''])
    expect([1, 2].map((index) => cluster.partition('t', index).replicas)).to.deep.equal([
      [3, 1],
      [2, 3]
    ])
  })

  it('rejects a count that is not higher or is too high, unknown topics, and duplicates', () => {
    const cluster = new StateCluster().brokers(1)
    cluster.create('t', { partitions: 2 })
    cluster.create('u')
    const add = (topics: readonly { name: string; total: number }[], partitionsMax = 100) =>
      cluster.run({ kind: 'addPartitions', topics, partitionsMax, seed: 1 }).map(nameOf)
    expect(add([{ name: 't', total: 1 }])).to.deep.equal(['INVALID_PARTITIONS'])
    expect(add([{ name: 't', total: 2 }])).to.deep.equal(['INVALID_PARTITIONS'])
    expect(add([{ name: 't', total: 10_001 }])).to.deep.equal(['INVALID_PARTITIONS'])
    expect(add([{ name: 't', total: 5 }], 5)).to.deep.equal(['POLICY_VIOLATION'])
    expect(add([{ name: 'x', total: 5 }])).to.deep.equal(['UNKNOWN_TOPIC_OR_PARTITION'])
    expect(cluster.image.topics.get(cluster.topicId())!.partitions).to.have.length(2)
    expect(
      add([
        { name: 'u', total: 2 },
        { name: 'u', total: 3 }
      ])
    ).to.deep.equal(['', 'INVALID_REQUEST'])
    cluster.fence(1)
    expect(add([{ name: 't', total: 5 }])).to.deep.equal(['INVALID_REPLICATION_FACTOR'])
  })
})
