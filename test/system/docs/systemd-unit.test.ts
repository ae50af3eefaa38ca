// Checks the systemd unit in docs/deployment.md against the installed `weir` command.

import { expect } from 'chai'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'

import { freePorts } from '../../../src/cli/local/local-ports.ts'
import { BROKER_KEYS } from '../../../src/lib/config/keys.ts'
import { repoPath } from '../../support/paths.ts'
import { scratch } from '../../support/scratch.ts'
import { PROCESS_TIMEOUT_MS } from '../../support/timeouts.ts'
import { codeBlocks } from './markdown.ts'
import { read } from './pages.ts'

const PAGE = read('docs/deployment.md')
const UNIT = codeBlocks(PAGE, 'ini')[0]!
const setting = (name: string) => new RegExp(`^${name}=(.*)$`, 'm').exec(UNIT)![1]!

describe('the systemd unit in the manual', () => {
  const newDir = scratch('systemd-unit')

  /** Runs ExecStart with `config`, sends SIGTERM once the node is listening, and returns the exit status. */
  async function exitStatus(kind: string, config: string): Promise<unknown> {
    const file = join(newDir(), `${kind}.yaml`)
    writeFileSync(file, config)
    const [command, ...args] = setting('ExecStart').replaceAll('broker', kind).split(' ')
    const prefix = /npm install --prefix (\S+)/.exec(PAGE)![1]!
    const { bin } = JSON.parse(read('package.json')) as { bin: Record<string, string> }
    const script = repoPath(bin[command!.replace(`${prefix}/node_modules/.bin/`, '')]!)
    const child = spawn(
      process.execPath,
      [script, ...args.map((arg) => (arg === `/etc/weir/${kind}.yaml` ? file : arg))],
      {
        stdio: ['ignore', 'ignore', 'pipe'],
        timeout: PROCESS_TIMEOUT_MS,
        killSignal: 'SIGKILL'
      }
    )
    let log = ''
    child.stderr.setEncoding('utf8').on('data', (text: string) => {
      log += text
      if (!child.killed && log.includes('"listening"')) child.kill('SIGTERM')
    })
    return (await once(child, 'close'))[0]
  }

  for (const kind of ['broker', 'controller']) {
    it(`starts a ${kind} that exits with 0 on SIGTERM and is not restarted after a configuration error`, async () => {
      const { brokers, controllers } = await freePorts({ brokers: 1, controllers: 1 })
      const [broker, controller] = [...brokers, ...controllers].map(({ grpc }) => `127.0.0.1:${grpc}`)
      const config =
        `node.id: 1\ncluster.id: prod\ndata.dir: ${newDir()}\ncontrollers: 1@${controller}\n` +
        (kind === 'broker'
          ? `listen: ${broker}\nkafka.listen: 127.0.0.1:${brokers[0]!.kafka}\n`
          : `listen: ${controller}\n`)
      expect(
        await Promise.all([exitStatus(kind, config), exitStatus(kind, `${config}log.level: loud\n`)])
      ).to.deep.equal([0, Number(setting('RestartPreventExitStatus'))])
    })
  }

  it('allows a broker enough time to transfer leadership at shutdown', () => {
    expect(1_000 * Number(setting('TimeoutStopSec'))).to.be.above(BROKER_KEYS['drain.timeout.ms'].default)
  })
})
