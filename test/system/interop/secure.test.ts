// Tests Kafka clients and Kafka's tools against a `weir up --secure` cluster, using the client files that it generates.
// Each client authenticates once with a certificate, and once with the password of a user who has limited permissions.

import { expect } from 'chai'
import { readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { parseEnv } from 'node:util'

import { LocalCluster } from '../../../src/cli/local/local-cluster.ts'
import { connect, readClientFile, type Weir } from '../../../src/client/index.ts'
import { builtPath } from '../../support/paths.ts'
import { isSelected, SELECTED as clients, type Client, type ClientLookup } from './clients.ts'
import { run, skip, tailOf, versionOf } from './external-program.ts'
import { findKafka, KafkaTools } from './kafka-tools.ts'
import type { ClientProgram, ClientRecord } from './program.ts'
import { Results } from './results.ts'
import { SideBySide } from './side-by-side.ts'
import { within } from './within.ts'

const INSTALL_MS = 600_000
const COMMAND_MS = 60_000
const POLL_MS = 1_000
const GROUP_MS = 60_000
const USER = 'alice'
/** The authentication methods to test. Each method is paired with the user to authenticate as. */
const WAYS = [
  ['a certificate', 'admin'],
  ['a password', USER]
] as const
const transactionsWith = (way: string) => `transactions with ${way}`
const RECORDS = Array.from(
  { length: 20 },
  (_, number): ClientRecord => ({
    key: null,
    value: Buffer.from(String(number)).toString('base64'),
    headers: [],
    time: 1_700_000_000_000 + number
  })
)

describe('interop: a secure cluster', function () {
  this.timeout(INSTALL_MS)
  const found = new Map<Client, ClientLookup>()
  let cluster: LocalCluster
  let weir: Weir
  let files: string

  before(async () => {
    await Promise.all(
      clients.map(async (client) => {
        found.set(client, await client.find())
      })
    )
    cluster = await LocalCluster.start({
      controllers: 1,
      brokers: 3,
      port: 'free',
      secure: true,
      logLevel: 'warn',
      onNote: console.log
    })
    files = dirname(cluster.clientFile!)
    weir = await connect(readClientFile(cluster.clientFile!))
    await command('user', 'set', USER, '--files', files)
    await command('acl', 'add', USER, 'read,write', `topic:${USER}-*`)
    await command('acl', 'add', USER, 'read', `group:${USER}-*`)
    await command('acl', 'add', USER, 'write', `transactional-id:${USER}-*`)
  })
  after(async () => {
    await weir?.close()
    await cluster?.close()
  })

  async function command(...args: readonly string[]): Promise<void> {
    const result = await run(
      process.execPath,
      [builtPath('src/cli/main.ts'), ...args, '--client', cluster.clientFile!],
      { timeoutMs: COMMAND_MS }
    )
    expect(result.code, tailOf(result)).to.equal(0)
  }

  /**
   * Waits until the transaction with the id `name` has committed, and returns the base64-encoded values in the topic
   * `name`.
   */
  async function committedIn(name: string): Promise<string[]> {
    await within(GROUP_MS, async () => {
      const { state } = await weir.admin.describeTransaction(name)
      return state === 'CompleteCommit' ? undefined : state
    })
    const values: string[] = []
    for await (const { value } of weir.consumer({
      topics: [name],
      from: 'start',
      until: 'end',
      isolation: 'read_committed'
    })) {
      values.push(Buffer.from(value!).toString('base64'))
    }
    return values
  }

  // kcat sends all of its input in one transaction, and cannot commit offsets in it.
  for (const [way, user] of isSelected('kcat') ? WAYS : []) {
    it(`commits a kcat transaction with ${way}`, async function () {
      if (versionOf('kcat', '-V') === undefined) return skip(this, 'kcat not found on the PATH')
      const name = `${user}-kcat-transaction`
      const input = join(files, 'input.txt')
      writeFileSync(input, 'one\ntwo\n')
      await weir.admin.createTopic({ name, partitions: 1, replicationFactor: 3 })
      const result = await run(
        'kcat',
        [
          '-F',
          join(files, `${user}.conf`),
          '-b',
          cluster.kafkaBootstrap.join(','),
          '-P',
          '-t',
          name,
          '-m',
          '30',
          '-X',
          `transactional.id=${name}`,
          '-l',
          input
        ],
        { timeoutMs: COMMAND_MS }
      )
      expect(result.code, tailOf(result)).to.equal(0)
      expect((await committedIn(name)).map(atob)).to.deep.equal(['one', 'two'])
    })
  }

  describe('serves every client', () => {
    const results = new Results()
    const sideBySide = new SideBySide()
    const programs: ClientProgram[] = []

    before(() => {
      sideBySide.start(
        clients.flatMap((client) => {
          const what = found.get(client)!
          return 'missing' in what
            ? []
            : [
                WAYS.flatMap(([way, user]) => {
                  const name = `${user}-${client.name}`
                  let started: ClientProgram | undefined
                  const program = () => (started ??= start(client, what, user))
                  const plain = { name: `${client.name}: ${way}`, run: () => use(client, program(), name) }
                  return client.lacks.includes('transactions')
                    ? [plain]
                    : [
                        plain,
                        {
                          name: `${client.name}: ${transactionsWith(way)}`,
                          run: () => transact(program(), `${name}-bills`)
                        }
                      ]
                })
              ]
        })
      )
    })
    after(async () => {
      await Promise.all(programs.map((program) => program.close()))
      results.print(
        'client',
        WAYS.flatMap(([way]) => [way, transactionsWith(way)])
      )
    })

    function start(
      client: Client,
      { start: startProgram }: Extract<ClientLookup, { start: unknown }>,
      name: string
    ): ClientProgram {
      const path = (extension: string) => join(files, `${name}.${extension}`)
      const addresses = client.protocol === 'kafka' ? cluster.kafkaBootstrap : cluster.bootstrap
      const program = startProgram(addresses.join(','), {
        ...(parseEnv(readFileSync(path('env'), 'utf8')) as Readonly<Record<string, string>>),
        KAFKA_PROPERTIES: path('properties'),
        KAFKA_CONF: path('conf')
      })
      programs.push(program)
      return program
    }

    /** Writes records, reads them as a member of a group, and commits the offset. */
    async function use({ lacks }: Client, program: ClientProgram, name: string): Promise<void> {
      await weir.admin.createTopic({ name, partitions: 1, replicationFactor: 3 })
      await program.produce({ topic: name, records: RECORDS, idempotent: !lacks.includes('write idempotently') })
      const commitsManually = !lacks.includes('manual commits')
      await program.join({ group: name, topics: [name], autoCommit: !commitsManually })
      const read: ClientRecord[] = []
      await within(GROUP_MS, async () => {
        read.push(...(await program.poll(RECORDS.length - read.length, POLL_MS)).records)
        return read.length >= RECORDS.length ? undefined : `${name}: consumed only ${read.length} records`
      })
      expect(read.map(({ value }) => value)).to.deep.equal(RECORDS.map(({ value }) => value))
      if (commitsManually) await program.commit(name, name, 0, RECORDS.length, '')
      await program.leave()
      const { partitions } = await weir.admin.describeGroup(name)
      expect(partitions.map(({ offset }) => offset)).to.deep.equal([RECORDS.length])
    }

    /** Commits a transaction, aborts a second and commits a third. Each contains records and a consumer offset. */
    async function transact(program: ClientProgram, name: string): Promise<void> {
      await weir.admin.createTopic({ name, partitions: 1, replicationFactor: 3 })
      for (const [from, offset, committed] of [
        [0, 5, true],
        [5, 10, false],
        [10, RECORDS.length, true]
      ] as const) {
        await program.transact({
          transactionalId: name,
          topic: name,
          group: name,
          records: RECORDS.slice(from, offset),
          offset,
          committed
        })
      }
      expect(await committedIn(name)).to.deep.equal(RECORDS.toSpliced(5, 5).map(({ value }) => value))
      const { partitions } = await weir.admin.describeGroup(name)
      expect(partitions.map(({ offset }) => offset)).to.deep.equal([RECORDS.length])
    }

    for (const client of clients) {
      describe(client.name, () => {
        before(function () {
          const what = found.get(client)!
          if ('missing' in what) skip(this, what.missing)
        })
        afterEach(function () {
          results.note(client.name, this.currentTest!.title, this.currentTest)
        })
        for (const [way] of WAYS) {
          for (const title of client.lacks.includes('transactions') ? [way] : [way, transactionsWith(way)]) {
            it(title, () => sideBySide.outcomeOf(`${client.name}: ${title}`))
          }
        }
      })
    }
  })

  describe("works with Kafka's tools", () => {
    if (!isSelected('tools')) return
    let tools: KafkaTools | undefined

    before(async function () {
      const kafka = await findKafka()
      if ('missing' in kafka) return skip(this, kafka.missing)
      tools = new KafkaTools(kafka.classpath)
    })
    after(() => tools?.close())

    async function tool(name: string, ...args: readonly string[]): Promise<string> {
      const result = await tools!.run(name, [
        '--bootstrap-server',
        cluster.kafkaBootstrap.join(','),
        '--command-config',
        join(files, 'admin.properties'),
        ...args
      ])
      expect(result.code, `${name}: ${tailOf(result)}`).to.equal(0)
      return result.out
    }

    it('AclCommand', async () => {
      const rule = [
        '--allow-principal',
        'User:carol',
        '--operation',
        'Read',
        '--topic',
        'orders',
        '--resource-pattern-type',
        'prefixed'
      ]
      const listed = () => tool('AclCommand', '--list', '--principal', 'User:carol')
      await tool('AclCommand', '--add', ...rule)
      expect(await listed()).to.include('principal=User:carol, host=*, operation=READ, permissionType=ALLOW')
      expect(
        await weir.admin.explainAccess({
          principal: 'User:carol',
          operation: 'READ',
          resourceType: 'TOPIC',
          resourceName: 'orders-1',
          host: ''
        })
      ).to.include({ allowed: true })
      await tool('AclCommand', '--remove', '--force', ...rule)
      expect(await listed()).not.to.include('operation=')
    })

    it('ConfigCommand for SCRAM credentials', async () => {
      const carol = ['--entity-type', 'users', '--entity-name', 'carol']
      await tool(
        'ConfigCommand',
        '--alter',
        ...carol,
        '--add-config',
        'SCRAM-SHA-256=[iterations=8192,password=secret]'
      )
      expect(await tool('ConfigCommand', '--describe', ...carol)).to.include('SCRAM-SHA-256=iterations=8192')
      const { tls } = readClientFile(cluster.clientFile!)
      const asCarol = await connect({
        bootstrap: cluster.bootstrap,
        tls: { ca: tls!.ca! },
        user: 'carol',
        password: 'secret'
      })
      await asCarol.close()
      await tool('ConfigCommand', '--alter', ...carol, '--delete-config', 'SCRAM-SHA-256')
      expect((await weir.admin.listUsers()).map(({ name }) => name)).to.deep.equal([USER])
    })

    it('ConfigCommand for user and client id quotas', async () => {
      for (const [entity, names] of [
        [{ user: USER }, ['users', USER]],
        [{ clientId: 'app' }, ['clients', 'app']],
        [{ user: null }, ['users']]
      ] as const) {
        const [type, name] = names
        const named = ['--entity-type', type, ...(name === undefined ? ['--entity-default'] : ['--entity-name', name])]
        const quota = async () =>
          (await weir.admin.listQuotas())
            .filter((one) => JSON.stringify(one.entity) === JSON.stringify(entity))
            .map(({ limits }) => limits)
        await tool('ConfigCommand', '--alter', ...named, '--add-config', 'producer_byte_rate=1048576')
        expect(await tool('ConfigCommand', '--describe', ...named)).to.include('producer_byte_rate=1048576')
        expect(await quota()).to.deep.equal([{ producer_byte_rate: 1048576 }])
        await tool('ConfigCommand', '--alter', ...named, '--delete-config', 'producer_byte_rate')
        expect(await quota()).to.deep.equal([])
      }
    })
  })
})
