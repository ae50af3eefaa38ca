// Tests `weir schema`, `produce --schema` and `--decode` against a cluster in this process.

import { expect } from 'chai'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'

import { allCommands } from '../../../../src/cli/command-list.ts'
import { connect, type Weir } from '../../../../src/client/index.ts'
import { PortReservations } from '../../../../src/lib/os/port-reservations.ts'
import { startCluster, type Cluster } from '../../../../src/testing/cluster.ts'
import { until } from '../../../support/ledger.ts'
import { scratch } from '../../../support/scratch.ts'
import { run, type CommandResult, type FakeEnvironment } from './fake-process.ts'

const BIG = '9007199254740993'
const FIRST = `{"id":${BIG},"name":"Zoë"}`
const SECOND = '{"id":2,"name":"007"}'
const ROWS = `${FIRST}\n${SECOND}\n`
const avro = (...more: object[]) =>
  JSON.stringify({
    type: 'record',
    name: 'Row',
    fields: [{ name: 'id', type: 'long' }, { name: 'name', type: 'string' }, ...more]
  })
const SCHEMAS = {
  avro: avro(),
  protobuf: 'syntax = "proto3"; message Row { int64 id = 1; string name = 2; } message Other { bool ok = 1; }',
  json: '{"type":"object","properties":{"id":{"type":"integer"},"name":{"type":"string"}}}'
}

describe('schemas on the command line @slow', function () {
  this.timeout(120_000)
  const newDir = scratch('schema')
  let cluster: Cluster
  let client: Weir
  let topics = 0
  const ports = new PortReservations()
  /** An external registry that denies every request. */
  let denyingUrl: string
  let lastAuthorization: string | undefined
  const denying = createServer((request, response) => {
    lastAuthorization = request.headers.authorization
    response.writeHead(401).end('{"error_code":40101,"message":"denied"}')
  })

  async function weir(
    command: string,
    input: string | Uint8Array = '',
    code = 0,
    world: FakeEnvironment = {}
  ): Promise<CommandResult> {
    const args = ['--timeout', '60s', '--bootstrap', cluster.bootstrap.join(), ...command.split(' ')]
    const result = await run(await allCommands(), args, { ...world, input, io: { connect, ...world.io } })
    expect(result.code, `${command}: ${result.out}${result.err}`).to.equal(code)
    return result
  }

  /** Produces to a new topic, and resolves with its name. */
  async function produce(options: string, input: string | Uint8Array): Promise<string> {
    const name = `t${++topics}`
    await client.admin.createTopic({ name, partitions: 1 })
    await weir(`produce ${name} ${options}`, input)
    return name
  }

  async function decode(topic: string, options = '--print %v'): Promise<string> {
    return (await weir(`consume ${topic} --until end --decode ${options}`)).out
  }

  function save(content: string): string {
    const path = join(newDir(), 'file')
    writeFileSync(path, content)
    return path
  }

  before(async () => {
    cluster = await startCluster({ controllers: 1, brokers: 1, topics: [{ name: 'empty', partitions: 1 }] })
    client = await cluster.connect()
    for (const [subject, schema] of Object.entries({ ...SCHEMAS, long: '"long"', string: '"string"' }))
      await weir(`schema register ${subject} -`, schema)
    const port = await ports.reserve()
    await once(denying.listen(port, '127.0.0.1'), 'listening')
    denyingUrl = `http://127.0.0.1:${port}`
  })

  after(async () => {
    denying.close().closeAllConnections()
    await ports.release()
    await cluster.close()
  })

  for (const subject of Object.keys(SCHEMAS)) {
    it(`encodes and decodes every input form exactly with ${subject}`, async () => {
      const topic = await produce(`--schema ${subject}`, `\uFEFF${FIRST}\r\n\r\n${SECOND}`)
      const forms = [
        ['', `[\n${FIRST},\n${SECOND}\n]`],
        [' --csv', Buffer.from(`\uFEFFid;name\r\n${BIG};Zoë\r\n2;007\r\n`, 'utf16le')],
        [' -K | --skip-lines 1 --compression gzip', `title\na|${FIRST}\n\nb|${SECOND}\n`],
        [' --jsonl', `{"value":${FIRST}}\n${JSON.stringify({ value: SECOND })}`],
        [' --jsonl', await decode(topic, '--format json')]
      ] as const
      for (const [options, input] of forms) await weir(`produce ${topic} --schema ${subject}${options}`, input)
      expect(await decode(topic)).to.equal(ROWS.repeat(1 + forms.length))
      expect(await decode(topic, `--where id=${BIG} --grep Zoë --max 2 --print %o`)).to.equal('0\n2\n')
      expect(await decode(topic, '--where id=9007199254740992')).to.equal('')
    })

    it(`names the line and field of an invalid ${subject} row, and sends nothing from its file`, async () => {
      for (const [options, content] of [
        ['--acks all', `${ROWS}{"id":1.5,"name":""}`],
        ['-K |', `${ROWS}a|{"id":1.5,"name":""}`],
        ['--csv', 'id,name\n1,a\n2.000,b']
      ] as const) {
        const { err } = await weir(`produce empty --schema ${subject} ${options} --file ${save(content)}`, '', 2)
        expect(err).to.match(/line 3: .*\bid\b[^]*nothing was sent/)
      }
      expect(await decode('empty')).to.equal('')
    })

    it(`prints the ${subject} schema so that it registers as the same version`, async () => {
      const { out } = await weir(`schema get ${subject}`)
      expect((await weir(`schema register ${subject} - --format json`, out)).json()).to.include({ version: 1 })
    })
  }

  it('encodes keys from every source, and keeps tombstones', async () => {
    for (const [options, input, expected] of [
      ['long --key-field id', FIRST, BIG],
      ['string --key-field id', FIRST, `"${BIG}"`],
      ['avro --key-field a.b', `{"a":{"b":${FIRST}}}`, FIRST],
      ['long --csv --key-field id', `id,x\n${BIG},y`, BIG],
      ['string --csv --key-field id', 'id,x\n"""a""",y', String.raw`"\"a\""`],
      ['string -K | --key d --null-marker -', 'a|x\n"b"|x\nnull|x\nx\n-|x', '"a"\n"b"\n"null"\n"d"\nnull'],
      ['long --jsonl', `{"key":${BIG},"value":"x"}\n{"key":"7","value":"x"}`, `${BIG}\n7`]
    ] as const)
      expect(await decode(await produce(`--key-schema ${options}`, input), '--print %k'), options).to.equal(
        `${expected}\n`
      )
    const topic = await produce('--key-schema string --schema avro -K | --null-marker= -H h=1', 'a|\nb|null\n')
    expect(await decode(topic, '--null-marker gone --print %k,%v,%h')).to.equal('"a",gone,h=1\n"b",gone,h=1\n')
    expect(await decode(topic, '--key b --print %o')).to.equal('1\n')
    expect((await weir('produce empty --key-schema long -K |', 'x|y', 2)).err).to.include('line 1: invalid key "x"')
  })

  it('selects a version and a Protobuf message, and sends null cells', async () => {
    await weir('schema register evolving -', avro())
    await weir('schema register evolving -', avro({ name: 'age', type: ['null', 'int'], default: null }))
    expect(await decode(await produce('--schema evolving --schema-version 1', ROWS))).to.equal(ROWS)
    expect(await decode(await produce('--schema evolving --csv --null-marker NA', 'id,name,age\n1,a,NA'))).to.include(
      '"age":null'
    )
    expect(
      await decode(await produce('--schema protobuf --schema-message Other --whole-file', '{\n"ok": true\n}'))
    ).to.equal('{"ok":true}\n')
  })

  it('never changes the meaning of a record that it copies', async () => {
    const headers = '{"__value_schema_id":{"base64":"AAAAAAI="},"h":"1"}'
    const topic = await produce('--schema string --jsonl', `{"value":"a","valueSchema":{},"headers":${headers}}`)
    expect(await decode(topic, '--print %v,%h')).to.equal('"a",h=1\n')
    expect((await weir('produce empty --jsonl', await decode(topic, '--format json'), 2)).err).to.include(
      'add --schema'
    )
    for (const line of [
      '{"value":null,"valueSchema":{}}',
      '{"value":"1","valueError":{}}',
      '{"value":{"base64":"/w=="}}'
    ])
      await weir('produce empty --jsonl --schema json', line, 2)
  })

  describe('exact values', () => {
    const record = (fields: Record<string, unknown>, namespace?: string) =>
      JSON.stringify({
        type: 'record',
        name: 'R',
        namespace,
        fields: Object.entries(fields).map(([name, type]) => ({ name, type }))
      })
    const decimal = (scale: number) => ({ type: 'bytes', logicalType: 'decimal', precision: 9, scale })
    const time = (unit: string) => ({ type: 'long', logicalType: `timestamp-${unit}` })
    const idOf = async (subject: string, schema: string, type: 'AVRO' | 'PROTOBUF' = 'AVRO') =>
      (await client.schemas.register(subject, { schema, type })).id
    const framed = (id: number, payload: string) => ({
      base64: Buffer.from(id.toString(16).padStart(10, '0') + payload, 'hex').toString('base64')
    })

    it('registers and evolves the names that Java accepts', async () => {
      for (const type of ['int', 'long']) {
        const { err } = await weir('schema register names -', record({ größe: type }, 'shop-db.public.items'))
        expect(err).to.include('namespace "shop-db.public.items"')
      }
      expect(await decode(await produce('--schema names', '{"größe":1000000000}'))).to.equal('{"größe":1000000000}\n')
    })

    it('does not show a 64-bit key as a record of the schema that it appears to name', async () => {
      const schema = record({ a: 'int', b: 'int' })
      // With the id 1, these bytes are the number 17010000.
      const bytes = framed(await idOf('elsewhere-value', schema), '038d50')
      const topic = await produce('--jsonl', JSON.stringify({ key: bytes, value: bytes }))
      await idOf(`${topic}-value`, schema)
      const consume = (filter = '') => weir(`consume ${topic} --until end --decode --format json${filter}`)
      for (const { err, out } of [await consume(), await consume(' --where a=-2')]) {
        expect(JSON.parse(out)).to.deep.include({ key: bytes, value: { a: -2, b: -5127 } })
        expect(err).to.match(/the key of .* stays raw: .*64-bit integer/)
      }
      await idOf('custom', schema)
      const doubtful = await consume()
      expect(doubtful.out).to.include('"key":{"a":-2')
      expect(doubtful.err).to.match(/the key of .*64-bit integer/)
      await idOf(`${topic}-key`, schema)
      expect((await consume()).err).not.to.include('warning')
    })

    it('reports unknown Protobuf fields, and does not copy a record without them', async () => {
      const id = await idOf('narrow', 'syntax = "proto3"; message Narrow { int32 a = 1; }', 'PROTOBUF')
      const topic = await produce('--jsonl', JSON.stringify({ value: framed(id, '0008011002') }))
      const { err, out } = await weir(`consume ${topic} --until end --decode --format json`)
      expect(err).to.include('does not declare')
      expect((await weir('produce empty --jsonl --schema narrow', out, 2)).err).to.include('without --decode')
    })

    it("reads Avro's standard JSON on request, and warns once where it would differ", async () => {
      await idOf('standard', record({ price: ['null', decimal(2)], data: 'bytes' }))
      const line = '{"price":{"bytes":"2"},"data":"test"}\n'
      const topic = await produce('--schema standard --avro-json', `${line}{"price":{"bytes":"ÿ"},"data":""}`)
      const exact = '{"price":0.50,"data":"dGVzdA=="}\n{"price":-0.01,"data":""}\n'
      expect(await decode(topic)).to.equal(exact)
      const decoded = await decode(topic, '--format json')
      expect(await decode(await produce('--schema standard --avro-json --jsonl', decoded))).to.equal(exact)
      const warned = async (options: string, input: string) =>
        (await weir(`produce ${topic} --schema standard${options}`, input)).err.match(/R\.\w+/g)
      expect(await warned('', line + line)).to.deep.equal(['R.price', 'R.data'])
      expect(await warned('', '{"price":"19.90","data":""}')).to.equal(null)
      expect(await warned(' --no-avro-json', line)).to.equal(null)
      expect(await warned(' --jsonl', decoded)).to.equal(null)
      for (const invalid of ['{"price":null,"data":"€"}', '{"price":{"bytes":"19.90"},"data":""}'])
        await weir('produce empty --schema standard --avro-json', invalid, 2)
    })

    for (const [type, schema] of Object.entries({
      avro: record({
        ok: ['null', 'boolean'],
        n: ['boolean', 'int'],
        price: decimal(2),
        at: time('micros'),
        s: 'string'
      }),
      protobuf:
        'syntax = "proto3"; message R { google.protobuf.BoolValue ok = 1; int32 n = 2; ' +
        'confluent.type.Decimal price = 3; google.protobuf.Timestamp at = 4; string s = 5; }',
      json: '{"properties":{"ok":{"type":"boolean"},"n":{"type":["boolean","integer"]},"price":{"type":"number"}}}'
    })) {
      it(`reads CSV cells as databases export them with ${type}`, async () => {
        await weir(`schema register cells-${type} - --type ${type}`, schema)
        const rows = [
          ['t', '2026-01-31 12:00:00+00', true],
          ['1', '2026-01-31 13:00:00.0000000 +01:00', true],
          ['f', '2026-01-31 12:00:00 UTC', false],
          ['0', '2026-01-31 04:00:00.000 -0800', false]
        ] as const
        const csv = `ok,n,price,at,s\n${rows.map(([ok, at]) => `${ok},1,-.50,${at},.5\n`).join('')}`
        const expected = rows.map(
          ([, at, ok]) =>
            `{"ok":${ok},"n":1,"price":-0.50,"at":"${type === 'json' ? at : '2026-01-31T12:00:00.000Z'}","s":".5"}\n`
        )
        expect(await decode(await produce(`--csv --schema cells-${type}`, csv))).to.equal(expected.join(''))
        await weir(`produce empty --csv --schema cells-${type}`, csv.replace('\nt,', '\n2,'), 2)
      })
    }

    it('recommends --trim for a padded cell', async () => {
      expect((await weir('produce empty --csv --schema avro', 'name, id\na, 1\n', 2)).err).to.include('--trim')
    })

    it('reads a CSV key like a cell', async () => {
      await idOf('instant', JSON.stringify(time('millis')))
      const topic = await produce('--csv --key-schema instant --key-field at', 'at,x\n2026-01-31 12:00:00+00,y')
      expect(await decode(topic, '--print %k')).to.equal('"2026-01-31T12:00:00.000Z"\n')
    })

    it('warns of a changed scale or unit', async () => {
      await idOf('scaled', record({ price: decimal(2), at: time('millis'), wider: decimal(2) }))
      const changed = record({
        price: ['null', decimal(4)],
        at: time('micros'),
        wider: { ...decimal(2), precision: 12 }
      })
      for (const command of ['check', 'register']) {
        const { err, out } = await weir(`schema ${command} scaled - --format json`, changed)
        expect(err).to.match(/R\.price: .*scale 2 to .*scale 4.*version 1/)
        expect(err).to.match(/R\.at: .*timestamp-millis to timestamp-micros/)
        expect(JSON.parse(out)).to.have.property('warnings').with.length(2)
      }
      const next = record({ price: ['null', decimal(4)] })
      expect((await weir('schema check scaled -', next)).err).to.equal('')
      await client.schemas.setConfig({ compatibility: 'BACKWARD_TRANSITIVE' }, { subject: 'scaled' })
      expect((await weir('schema check scaled -', next)).err).to.include('version 1')
    })

    it('warns of what it ignores', async () => {
      const modern = '"$schema":"https://json-schema.org/draft/2020-12/schema"'
      const cases = [
        ['json', '{"prefixItems":[{"type":"string"}]}', /"prefixItems" at "#".*draft 2020/],
        ['json', '{"properties":{"a":{"format":"email"},"b":{"format":"uri"}}}', /"format" .* and 1 more/],
        ['json', '{"requried":["a"]}', /"requried"/],
        ['json', '{"$ref":"#/$defs/a","minimum":1,"$defs":{"a":{}}}', /"minimum".*\$ref/],
        ['json', '{"$schema":"https://json-schema.org/draft/2021/schema"}', /"\$schema".*draft 7/],
        ['json', `{${modern},"title":"T","x-owner":"a","prefixItems":[true]}`, /^$/],
        ['protobuf', 'syntax = "proto3"; import "rules.proto"; message M {}', /import "rules.proto"/],
        ['avro', record({ price: decimal(10) }), /R\.price: .*"decimal"/],
        ['avro', avro({ name: 'day', type: 'int', logicalType: 'date' }), /Row\.day: .*inside "type"/]
      ] as const
      for (const [index, [type, schema, expected]] of cases.entries()) {
        for (const command of ['register', 'check'])
          expect((await weir(`schema ${command} ignored${index} - --type ${type}`, schema)).err).to.match(expected)
      }
    })
  })

  it('keeps the scale of a Protobuf decimal with --jsonl', async () => {
    await weir(
      'schema register price -',
      'syntax = "proto3"; import "confluent/type/decimal.proto"; message Price { confluent.type.Decimal total = 1; }'
    )
    const topic = await produce('--jsonl --schema price', '{"value":{"total":19.90}}')
    expect(await decode(topic)).to.equal('{"total":19.90}\n')
  })

  it('keeps the Protobuf message of each key and value that it copies', async () => {
    await weir(
      'schema register events -',
      'syntax = "proto3"; package p; message Paid { int32 id = 1; } message Refunded { int32 id = 1; }'
    )
    const schemas = '--jsonl --schema events --key-schema events'
    const line = '{"key":{"id":1},"value":{"id":2}}'
    const topic = await produce(`${schemas} --schema-message Refunded`, line)
    await weir(`produce ${topic} ${schemas} --key-schema-message Refunded`, line)
    const decoded = await decode(topic, '--format json')
    const copy = async (options: string) =>
      (await decode(await produce(options, decoded), '--format json')).match(/p\.\w+/g)
    expect(await copy(schemas)).to.deep.equal(['p.Paid', 'p.Refunded', 'p.Refunded', 'p.Paid'])
    expect(await copy(`${schemas} --schema-message Paid`)).to.deep.equal(['p.Paid', 'p.Paid', 'p.Refunded', 'p.Paid'])
    expect((await weir('produce empty --jsonl --key-schema events --schema protobuf', decoded, 2)).err).to.include(
      'no message "p.Refunded"'
    )
    const { id } = await client.schemas.getVersion('events')
    const withoutIndexes = await produce('--whole-file', Uint8Array.of(0, 0, 0, 0, id, 8, 1))
    expect(await decode(withoutIndexes, '--format json')).to.include(`"valueSchema":{"id":${id},"type":"PROTOBUF"}`)
    expect(await decode(withoutIndexes, '--format json --schema-message Refunded')).to.include('p.Refunded')
    expect(await decode(withoutIndexes, '--format json --key-schema-message Refunded')).not.to.include('p.Refunded')
    await weir(`consume ${withoutIndexes} --until end --schema-message Paid`, '', 2)
  })

  it('names the option or command that corrects a common mistake', async () => {
    const values = await produce('--schema avro', FIRST)
    const keys = await produce('--key-schema string --key a', 'x')
    for (const [command, input, code, hint] of [
      [`consume ${values} --until end --grep ${BIG}`, '', 0, 'add --decode'],
      [`consume ${keys} --until end --key a`, '', 0, 'add --decode'],
      ['produce empty --schema row.avsc', '', 1, 'weir schema register'],
      ['schema get empty', '', 1, 'TOPIC-value'],
      ['schema check new -', avro({ name: 'a', type: 'A' }), 1, '--reference'],
      ['schema register new -', 'syntax = "proto3"; import "a.proto"; message B { A a = 1; }', 1, '--reference'],
      ['schema register new -', '{"$ref":"a.json"}', 1, '--reference'],
      ['schema check json -', SCHEMAS.json.replace('"name"', '"title"'), 4, '--compatibility-policy'],
      ['schema register new - --type json', JSON.stringify({ schema: SCHEMAS.json }), 2, 'jq -r .schema'],
      ['schema register new -', (await weir('schema get json --format json')).out, 2, 'jq -r .schema']
    ] as const)
      expect((await weir(command, input, code)).err, command).to.include(hint)
  })

  it('prints raw bytes by default, and an undecodable record raw with the reason', async () => {
    const topic = await produce('--schema avro', SECOND)
    const raw = 'plain\n\0\0\0\x7f\x01x\n\0\0\0\0\x01\x02\n'
    await weir(`produce ${topic} --encoding binary`, raw)
    const command = `consume ${topic} --until end --print %v`
    expect(await weir(command)).to.include({ out: `\0\0\0\0\x01\x04\x06007\n${raw}`, err: '' })
    const terminal = await weir(command, '', 0, { io: { isOutTerminal: true, isErrTerminal: true } })
    expect(terminal.err.match(/--decode/g)).to.have.length(1)
    const { err, out } = await weir(`${command} --decode`)
    expect(out).to.equal(`${SECOND}\n${raw}`)
    expect(err).to.match(/:0:2 .*32513.*\n.*:0:3 .*\n.*2 records could not be decoded/)
    expect(await decode(topic, '--format json')).to.match(
      /"valueError":\{"code":"unknown-schema".*\n.*"invalid-payload"/
    )
  })

  it('does not let a group skip records while the registry fails, or beyond --max', async () => {
    const topic = await produce('--acks all', 'plain')
    await weir(`produce ${topic} --schema avro`, ROWS)
    const failing = `consume ${topic} --until end --decode --print %o --registry ${denyingUrl}`
    expect((await weir(failing, '', 1)).out).to.equal('0\n1\n2\n')
    expect((await weir(`${failing} --group g`, '', 1)).out).to.equal('0\n')
    expect(await decode(topic, '--group g --print %v --max 1')).to.equal(`${FIRST}\n`)
    expect(await decode(topic, '--group g --print %v')).to.equal(`${SECOND}\n`)
  })

  it('decodes dead jobs, including those that a list truncates', async () => {
    const long = `{"id":3,"name":"${'x'.repeat(2000)}"}`
    const topic = await produce('--schema protobuf', `${FIRST}\n${long}`)
    const worker = client.worker({ topics: [topic], group: 'q', onSettled: () => undefined }, (job) => job.reject('no'))
    await until(
      async () =>
        (await client.admin.describeQueue('q').catch(() => undefined))?.dead === 2 ? undefined : 'two dead jobs',
      60_000
    )
    await worker.close()
    expect((await weir('queue jobs q --state dead --decode')).out)
      .to.include(FIRST)
      .and.include('{"id":3,"name":"xxx')
    const shown = await weir(`queue jobs q --show ${topic}:0:1 --decode --format json`)
    expect(shown.json()).to.have.nested.property('decodedValue.json', long)
    await weir(`queue jobs q --decode --registry ${denyingUrl}`, '', 1)
  })

  it('distinguishes an incompatible schema from one that was not checked', async () => {
    const breaking = avro({ name: 'email', type: 'string' })
    expect((await weir('schema check avro -', breaking, 4)).out).to.match(/incompatible.*BACKWARD.*\n.*email.*default/)
    expect((await weir('schema check avro - --against 1 --format json', breaking, 4)).json()).to.include({
      compatible: false
    })
    expect((await weir('schema check typo -', breaking)).err).to.include('has no versions')
    await weir('schema check typo - --must-exist', breaking, 1)
    await weir('schema check avro - --against 9', breaking, 1)
    await weir('schema check avro - --version 1', breaking, 2)
    await weir(`schema check avro - --registry ${denyingUrl}`, breaking, 1)
    for (const subject of ['avro', 'typo']) await weir(`schema check ${subject} -`, '{"type":"record"}', 1)
    await weir(`schema check avro - --timeout 200ms --registry http://127.0.0.1:${await ports.reserve()}`, breaking, 3)
    await weir('schema register avro -', breaking, 1)
    expect(await client.schemas.listVersions('avro')).to.deep.equal([1])
  })

  it('deletes only what has been confirmed', async () => {
    await weir('schema register old -', '"int"')
    await weir('schema delete old', '', 2)
    await weir('schema delete old', '', 0, { answer: 'n' })
    await weir('schema delete old --permanent --yes', '', 1)
    const prompt = () => client.schemas.register('old', { schema: '"long"' }).then(() => 'y')
    await weir('schema delete old latest', '', 0, { io: { canPrompt: true, prompt } })
    expect((await weir('schema list old --deleted')).out).to.match(/ 1 .*true\n +2 .*false/)
    await weir('schema delete old --yes')
    expect((await weir('schema list --prefix ol --deleted --format json')).json()).to.deep.equal({
      subjects: [{ subject: 'old', deleted: true }]
    })
    expect((await weir('schema delete old --permanent -y --format json')).json()).to.deep.include({ versions: [1, 2] })
  })

  it('changes the level together with the mode', async () => {
    const configure = async (options: string) => (await weir(`schema config set ${options} --format json`)).json()
    expect(await configure('--mode readonly --compatibility full-transitive')).to.include({
      mode: 'READONLY',
      compatibility: 'FULL_TRANSITIVE'
    })
    expect(await configure('--mode readwrite --normalize true')).to.include({
      normalize: true,
      compatibility: 'FULL_TRANSITIVE'
    })
    expect(await configure('--reset')).to.deep.include({ compatibility: 'BACKWARD', overrides: [] })
  })

  it("prefers options to the environment and the client file, and sends the file's credentials only to its URL", async () => {
    const file = save(
      JSON.stringify({ bootstrap: cluster.bootstrap, schemaRegistry: { url: denyingUrl, token: 'saved' } })
    )
    const sentWith = (options: string) =>
      weir(`schema list --client ${file}${options}`, '', 1).then(() => lastAuthorization)
    expect(await sentWith('')).to.equal('Bearer saved')
    expect(await sentWith(` --registry-credentials ${save('\uFEFFa:b:c\r\n')}`)).to.equal(`Basic ${btoa('a:b:c')}`)
    process.env['WEIR_SCHEMA_REGISTRY'] = `${denyingUrl}/other`
    try {
      expect(await sentWith('')).to.equal(undefined)
      expect((await weir(`schema list --client ${file} --registry builtin`)).out).to.include('avro')
    } finally {
      delete process.env['WEIR_SCHEMA_REGISTRY']
    }
  })

  it('rejects options that would have no effect or too much', async () => {
    for (const command of [
      'schema config --compatibility NONE ',
      'schema config --reset',
      'schema delete avro latest --permanent --yes',
      'schema get avro --id 1',
      'produce empty --schema-version 1',
      'produce empty --key-schema long',
      'consume empty --until end --registry builtin'
    ])
      await weir(command, '', 2)
  })
})
