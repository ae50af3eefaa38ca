// Tests global options, usage errors, the mapping of errors to exit codes, and `weir config`.

import { expect } from 'chai'

import { WeirError, weirError, type ErrorName } from '../../../../src/lib/base/error-code.ts'
import { addConfig } from '../../../../src/cli/commands/config.ts'
import { addTopic } from '../../../../src/cli/commands/topic.ts'
import type { Weir } from '../../../../src/client/types.ts'
import { BROKER_KEYS, CONTROLLER_KEYS, GROUP_KEYS, TOPIC_KEYS } from '../../../../src/lib/config/keys.ts'
import { failureOf } from '../../../support/failures.ts'
import { FakeWeir, run } from './fake-process.ts'

const COMMANDS = [addTopic, addConfig]
const topics = { listTopics: () => Promise.resolve([]) }

function failingWith(reason: Error): FakeWeir {
  return new FakeWeir({ listTopics: () => Promise.reject(reason) })
}

describe('weir config', () => {
  const setting = {
    key: 'retention.ms',
    value: '1000',
    source: 'topic',
    type: 'int',
    unit: 'ms',
    doc: '',
    defaultValue: '604800000',
    readOnly: false
  }
  const requests: unknown[] = []
  const weir = new FakeWeir({
    describeConfigs: () =>
      Promise.resolve([setting, { ...setting, key: 'segment.ms', value: '604800000', source: 'default' }]),
    alterConfigs: (...args) => {
      requests.push(args)
      return Promise.resolve()
    }
  })

  it('describe shows the effective values and their sources', async () => {
    const rowsOf = async (...args: readonly string[]) =>
      (await run(COMMANDS, ['config', 'describe', 'topic', 'a', ...args], { weir })).out
        .trimEnd()
        .split('\n')
        .slice(1)
        .map((line) => line.split(/ {2,}/))
    const changed = ['retention.ms', '1000', 'topic', '604800000']
    expect(await rowsOf()).to.deep.equal([changed, ['segment.ms', '604800000', '-', '-']])
    expect(await rowsOf('--changed')).to.deep.equal([changed])
  })

  it('alter changes one broker or all brokers, and requires a name for a topic', async () => {
    const alter = async (...args: readonly string[]) =>
      (await run(COMMANDS, ['config', 'alter', ...args, '--set', 'a.b=1'], { weir })).code
    expect(await alter('topic')).to.equal(2)
    expect(await alter('broker')).to.equal(0)
    expect(await alter('broker', '2', '--dry-run')).to.equal(0)
    expect(JSON.parse(JSON.stringify(requests))).to.deep.equal([
      [
        { scope: 'broker', name: '' },
        { set: { 'a.b': '1' }, unset: [], validateOnly: false }
      ],
      [
        { scope: 'broker', name: '2' },
        { set: { 'a.b': '1' }, unset: [], validateOnly: true }
      ]
    ])
  })
})

describe('global options', () => {
  it('fail immediately if connections are refused, unless --timeout is set', async () => {
    const io = { diagnoseUnreachable: () => Promise.resolve('connection refused by h:1') }
    const ran = await run(COMMANDS, ['topic', 'list'], { io, weir: new FakeWeir(topics) })
    expect(ran.code).to.equal(3)
    expect(ran.err).to.contain('connection refused by h:1').and.contain('`weir up`')
    expect(
      (await run(COMMANDS, ['topic', 'list', '--timeout', '1s'], { io, weir: new FakeWeir(topics) })).code
    ).to.equal(0)
  })

  it('do not treat explicitly requested help as an error', async () => {
    expect((await run(COMMANDS, ['help'])).code).to.equal(0)
    expect((await run(COMMANDS, [])).code).to.equal(2)
  })

  it('may appear before or after the command', async () => {
    for (const args of [
      ['--bootstrap', 'h:1,i:2', '--timeout', '2m', '--format', 'json', 'topic', 'list'],
      ['topic', '--timeout', '2m', 'list', '--format=json', '--bootstrap', 'h:1,i:2']
    ]) {
      const weir = new FakeWeir(topics)
      const ran = await run(COMMANDS, args, { weir })
      expect(ran.code, ran.err).to.equal(0)
      expect(ran.json()).to.deep.equal({ topics: [] })
      expect(weir.connectedWith).to.deep.equal({ bootstrap: ['h:1', 'i:2'], timeoutMs: 120_000 })
      expect(weir.closed).to.equal(1)
    }
  })

  it('have the documented defaults', async () => {
    const weir = new FakeWeir(topics)
    expect((await run(COMMANDS, ['topic', 'list'], { weir })).code).to.equal(0)
    expect(weir.connectedWith).to.deep.equal({
      bootstrap: ['127.0.0.1:7201', '127.0.0.1:7202', '127.0.0.1:7203'],
      timeoutMs: 5_000
    })
  })

  it('read the bootstrap addresses from WEIR_BOOTSTRAP unless --bootstrap is set', async () => {
    const before = process.env['WEIR_BOOTSTRAP']
    process.env['WEIR_BOOTSTRAP'] = 'env:1'
    try {
      const one = new FakeWeir(topics)
      const two = new FakeWeir(topics)
      await run(COMMANDS, ['topic', 'list'], { weir: one })
      await run(COMMANDS, ['topic', 'list', '--bootstrap', 'opt:2'], { weir: two })
      expect([one.connectedWith?.bootstrap, two.connectedWith?.bootstrap]).to.deep.equal([['env:1'], ['opt:2']])
    } finally {
      if (before === undefined) delete process.env['WEIR_BOOTSTRAP']
      else process.env['WEIR_BOOTSTRAP'] = before
    }
  })
})

describe('a usage error', () => {
  const wrong: readonly (readonly [readonly string[], string])[] = [
    [['topci'], 'topic'],
    [['topic', 'lst'], 'list'],
    [['topic', 'list', '--fromat', 'json'], '--format'],
    [['topic', 'list', 'extra'], 'too many arguments'],
    [['topic', 'create'], 'name'],
    [['topic', 'create', 'x', '-p', 'three'], 'three'],
    [['topic', 'create', 'x', '--config', 'k'], 'KEY=VALUE'],
    [['topic', 'list', '--timeout', '5'], '500ms'],
    [['topic', 'list', '--bootstrap', 'nowhere'], 'nowhere'],
    [['--format', 'xml', 'topic', 'list'], 'text, json'],
    [['config', 'list', '--node', 'disk'], 'broker']
  ]

  for (const [args, part] of wrong) {
    it(`\`weir ${args.join(' ')}\` exits 2 and mentions ${part}`, async () => {
      const ran = await run(COMMANDS, args)
      expect(ran.code).to.equal(2)
      expect(ran.out).to.equal('')
      expect(ran.err).to.contain(part)
    })
  }

  it('with --format json prints one JSON document', async () => {
    const ran = await run(COMMANDS, ['topic', 'lst', '--format', 'json'])
    expect(ran.code).to.equal(2)
    expect(ran.json()).to.have.nested.property('error.code', 'USAGE')
    expect(ran.json()).to.have.nested.property('error.message').that.contains('list')
  })

  it('includes a missing command, but not a request for help', async () => {
    expect(await run(COMMANDS, [])).to.include({ code: 2, out: '' })
    expect(await run(COMMANDS, ['topic'])).to.include({ code: 2, out: '' })
    const help = await run(COMMANDS, ['topic', 'create', '--help'])
    expect(help).to.include({ code: 0, err: '' })
    expect(help.out).to.contain('--replication-factor').and.to.contain('--bootstrap')
    const version = await run(COMMANDS, ['--version'])
    expect(version.code).to.equal(0)
    expect(version.out).to.match(/^\d+\.\d+\.\d+\n$/)
  })
})

describe('a cluster error', () => {
  const codes: readonly (readonly [ErrorName, number])[] = [
    ['UNKNOWN_TOPIC_OR_PARTITION', 1],
    ['POLICY_VIOLATION', 1],
    ['NOT_ENOUGH_REPLICAS', 1],
    ['UNKNOWN_SERVER_ERROR', 1],
    ['REQUEST_TIMED_OUT', 3],
    ['NETWORK_EXCEPTION', 3]
  ]

  for (const [name, code] of codes) {
    it(`${name} exits ${code}`, async () => {
      const error = weirError(name, 'what is wrong', 'what to do')
      const ran = await run(COMMANDS, ['topic', 'list', '--format', 'json'], { weir: failingWith(error) })
      expect(ran.code).to.equal(code)
      expect(ran.json()).to.deep.equal({ error: { code: name, message: 'what is wrong', hint: 'what to do' } })
      expect(ran.err).to.contain('what is wrong').and.to.contain('what to do')
      expect(await run(COMMANDS, ['topic', 'list'], { weir: failingWith(error) })).to.include({ code, out: '' })
    })
  }

  it('omits the hint field if there is no hint', async () => {
    const ran = await run(COMMANDS, ['topic', 'list', '--format', 'json'], {
      weir: failingWith(new WeirError({ code: 3, message: 'm' }))
    })
    expect(ran.json()).to.deep.equal({ error: { code: 'UNKNOWN_TOPIC_OR_PARTITION', message: 'm' } })
  })

  it('exits 3 if the cluster is unreachable', async () => {
    expect((await run(COMMANDS, ['topic', 'list'])).code).to.equal(3)
  })

  it('exits 3 at the timeout if no node responds', async () => {
    const never = {
      connect: () =>
        new Promise<never>(() => {
          /* The connection never completes. */
        })
    }
    const ran = await run(COMMANDS, ['topic', 'list', '--timeout', '20ms', '--bootstrap', 'h:1'], { io: never })
    expect(ran.code).to.equal(3)
    expect(ran.err).to.contain('h:1').and.to.contain('20 ms')
  })

  it('is not reported when only loading the SDK exceeds the timeout', async () => {
    // Loading takes longer than --timeout, so the command fails if the timer starts before loading has finished.
    let loading: Promise<void> | undefined
    const loadSdk = () =>
      (loading ??= new Promise((resolve) => {
        setTimeout(resolve, 60)
      }))
    const connect = () => loadSdk().then(() => new FakeWeir() as unknown as Weir)
    expect((await run(COMMANDS, ['topic', 'list', '--timeout', '20ms'], { io: { loadSdk, connect } })).code).to.equal(0)
  })

  it('is rethrown if it is unexpected', async () => {
    const bug = new TypeError('x is not a function')
    expect(await failureOf(run(COMMANDS, ['topic', 'list'], { weir: failingWith(bug) }))).to.equal(bug)
  })
})

describe('weir config list', () => {
  it('lists every setting with its default', async () => {
    const { keys } = (await run(COMMANDS, ['config', 'list', '--format', 'json'])).json() as {
      readonly keys: readonly { readonly node: string; readonly key: string; readonly default: string | null }[]
    }
    expect(keys.map(({ node, key }) => `${node} ${key}`)).to.have.members([
      ...Object.keys(BROKER_KEYS).map((key) => `broker ${key}`),
      ...Object.keys(CONTROLLER_KEYS).map((key) => `controller ${key}`),
      ...Object.keys(TOPIC_KEYS).map((key) => `topic ${key}`),
      ...Object.keys(GROUP_KEYS).map((key) => `group ${key}`)
    ])
    expect(keys.find(({ node, key }) => node === 'topic' && key === 'flush.mode')?.default).to.equal('sync')
    expect(keys.find(({ node, key }) => node === 'broker' && key === 'node.id')?.default).to.equal(null)
  })

  it('lists only the settings selected by --node', async () => {
    const ran = await run(COMMANDS, ['config', 'list', '--node', 'topic'])
    expect(ran.code).to.equal(0)
    expect(ran.out.split('\n').length - 2).to.equal(Object.keys(TOPIC_KEYS).length)
  })
})
