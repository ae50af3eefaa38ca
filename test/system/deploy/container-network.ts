// Stands in for a container engine. Each container is a process in its own network, mount and PID namespaces (see
// sandbox.sh). The containers share a bridge in a further namespace, which has no route to this machine's network.

import { spawn, spawnSync, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, chownSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

import { skip } from '../interop/external-program.ts'
import { makeTempDir, repoPath, repoRoot } from '../../support/paths.ts'
import { requirePrograms, run } from './programs.ts'

/** The directory that is mounted as /opt/weir. Set IMAGE_DIR to test the output of the Dockerfile's build stage. */
const PACKAGE_DIR = process.env['IMAGE_DIR'] ?? repoRoot
/** `suffix` follows an address in `ip address add`. */
const IPV4 = { prefix: '10.99.0.', suffix: '/24' }
const IPV6 = { prefix: 'fd99::', suffix: '/64 nodad' }

/** Returns the form of an IP address that precedes a port. */
export function hostOfIp(ip: string): string {
  return ip.includes(':') ? `[${ip}]` : ip
}

export interface ContainerSpec {
  /** The names that resolve to the container's current IP address. */
  readonly hosts: readonly string[]
  readonly command: readonly string[]
  readonly env: Readonly<Record<string, string>>
  /** `UID:GID`. */
  readonly user: string
  /** Mounts of the form `SOURCE:TARGET:ro` or `SOURCE:TARGET:rw`. */
  readonly volumes: readonly string[]
  /** The package of another release. */
  readonly packageDir?: string | undefined
}

/** Returns the value of the last instruction of this kind in the Dockerfile. */
function instruction(name: string): string {
  const lines = readFileSync(repoPath('deploy/Dockerfile'), 'utf8').split('\n')
  return lines.findLast((line) => line.startsWith(`${name} `))!.slice(name.length + 1)
}

export const IMAGE = {
  entrypoint: JSON.parse(instruction('ENTRYPOINT')) as readonly string[],
  command: JSON.parse(instruction('CMD')) as readonly string[],
  user: instruction('USER'),
  volume: instruction('VOLUME'),
  ports: instruction('EXPOSE')
    .split(' ')
    .flatMap((range) => {
      const [first, last] = range.split('-').map(Number)
      return Array.from({ length: last! - first! + 1 }, (_, index) => first! + index)
    })
}

/** Gives each test in the enclosing `describe` a new network, and prints its containers' output if the test fails. */
export function useContainerNetwork(): { readonly network: ContainerNetwork } {
  let network: ContainerNetwork
  before(function () {
    requireNamespaces(this)
  })
  beforeEach(async () => {
    network = await ContainerNetwork.create()
  })
  afterEach(async function () {
    if (this.currentTest?.state === 'failed') console.log(network.logs())
    await network.close()
  })
  return {
    get network() {
      return network
    }
  }
}

export function requireNamespaces(context: Mocha.Context): void {
  requirePrograms(context, 'ip', 'nsenter', 'unshare', 'setpriv', 'chroot', 'kcat')
  const probe = ['--net', '--mount', '--pid', '--fork', 'ip', 'link', 'add', 'type', 'veth']
  if (spawnSync('unshare', probe).status !== 0) skip(context, 'creating network namespaces requires root privileges')
}

/** Creates a network namespace, which exists until the returned process is killed or this process exits. */
async function createNamespace(): Promise<ChildProcess> {
  const holder = spawn('unshare', ['--net', 'sh', '-c', 'ip link set lo up && echo && exec cat'])
  await once(holder.stdout, 'data', { signal: AbortSignal.timeout(30_000) })
  return holder
}

function configure(namespace: ChildProcess, ...commands: readonly string[]): Promise<string> {
  return run('nsenter', ['--net', '--target', String(namespace.pid), 'ip', '-batch', '-'], `${commands.join('\n')}\n`)
}

export class Container {
  readonly spec: ContainerSpec
  readonly ip: string
  /** The stdout and stderr of the main process. */
  output = ''
  /** The arguments of `nsenter` that precede a command in this container. */
  readonly sandbox: readonly string[]
  readonly #namespace: ChildProcess
  readonly #main: ChildProcess
  readonly #exited: Promise<unknown[]>

  constructor(spec: ContainerSpec, ip: string, namespace: ChildProcess, dir: string) {
    this.spec = spec
    this.ip = ip
    this.#namespace = namespace
    this.sandbox = [
      ...['--net', '--target', String(namespace.pid), 'setpriv', '--pdeathsig', 'KILL'],
      ...['unshare', '--mount', '--pid', '--kill-child', repoPath('test/system/deploy/sandbox.sh')],
      ...[join(dir, 'root'), spec.packageDir ?? PACKAGE_DIR, process.execPath, join(dir, 'hosts')],
      ...[spec.user, ...spec.volumes, '--'],
      ...Object.entries(spec.env).map(([name, value]) => `${name}=${value}`)
    ]
    const main = spawn('nsenter', [...this.sandbox, ...spec.command], { stdio: ['ignore', 'pipe', 'pipe'] })
    for (const stream of [main.stdout, main.stderr]) {
      stream.on('data', (bytes: Buffer) => (this.output += bytes.toString()))
    }
    this.#main = main
    this.#exited = once(main, 'close')
  }

  get isRunning(): boolean {
    return this.#main.exitCode === null && this.#main.signalCode === null
  }

  /** Runs another command with the container's network, volumes, user and environment. */
  exec(command: readonly string[], input?: string): Promise<string> {
    return run('nsenter', [...this.sandbox, ...command], input)
  }

  /** Sends `signal` to the process with PID 1, resolves with its exit code, and releases the IP address. */
  async stop(signal: 'SIGTERM' | 'SIGKILL'): Promise<unknown> {
    const { pid } = this.#main
    if (this.isRunning) {
      const [init] = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').split(' ')
      process.kill(init === '' ? pid! : Number(init), signal)
    }
    const [code] = await this.#exited
    this.#namespace.kill('SIGKILL')
    return code
  }
}

export class ContainerNetwork {
  /** The address at which containers reach a program that runs in the bridge's namespace. */
  readonly bridgeIp: string
  readonly #subnet: typeof IPV4
  readonly #dir = makeTempDir('containers')
  readonly #bridge: ChildProcess
  readonly #containers: Container[] = []
  readonly #hosts = new Map([['localhost', '127.0.0.1']])
  #addresses = 0

  private constructor(bridge: ChildProcess, subnet: typeof IPV4) {
    this.bridgeIp = `${subnet.prefix}254`
    this.#subnet = subnet
    this.#bridge = bridge
    mkdirSync(join(this.#dir.path, 'root'))
  }

  /** With `isIpv6`, only the loopback interfaces have an IPv4 address. */
  static async create({ isIpv6 = false } = {}): Promise<ContainerNetwork> {
    const network = new ContainerNetwork(await createNamespace(), isIpv6 ? IPV6 : IPV4)
    const address = `address add dev bridge0 ${network.bridgeIp}${network.#subnet.suffix}`
    await configure(network.#bridge, 'link add name bridge0 up type bridge', address)
    return network
  }

  /** The arguments of `nsenter` that run a program in the bridge's namespace, until this process exits. */
  get onBridge(): readonly string[] {
    return ['--net', '--target', String(this.#bridge.pid), 'setpriv', '--pdeathsig', 'KILL']
  }

  /** Returns a directory that belongs to the image's user, and creates it on first use. */
  volume(name: string): string {
    const path = join(this.#dir.path, name)
    const [uid, gid] = IMAGE.user.split(':').map(Number)
    mkdirSync(path, { recursive: true })
    chownSync(path, uid!, gid!)
    return path
  }

  /** Starts a container at an IP address that no container has had before. `specAt` may depend on that address. */
  async start(specAt: ContainerSpec | ((ip: string) => ContainerSpec)): Promise<Container> {
    const number = ++this.#addresses
    const ip = `${this.#subnet.prefix}${number}`
    const spec = typeof specAt === 'function' ? specAt(ip) : specAt
    const namespace = await createNamespace()
    await configure(
      this.#bridge,
      `link add name port${number} up master bridge0 type veth peer name eth0 netns ${namespace.pid}`
    )
    await configure(namespace, `address add dev eth0 ${ip}${this.#subnet.suffix}`, 'link set eth0 up')
    for (const host of spec.hosts) this.#hosts.set(host, ip)
    // The file is overwritten in place, because the running containers have mounted it. It never gets shorter.
    const hosts = join(this.#dir.path, 'hosts')
    const lines = [...this.#hosts].map(([host, address]) => `${address} ${host}\n`)
    writeFileSync(hosts, lines.join(''), { flag: this.#containers.length === 0 ? 'w' : 'r+' })
    chmodSync(hosts, 0o644)
    const container = new Container(spec, ip, namespace, this.#dir.path)
    this.#containers.push(container)
    return container
  }

  /** Starts a container for client commands. Each mapping (PORT:HOST:TARGET_PORT) is published on its loopback. */
  startClient(mappings: readonly string[] = [], volumes: readonly string[] = []): Promise<Container> {
    const forward = ['node', '/opt/port-mapping/test/system/deploy/port-mapping/main.js', ...mappings]
    return this.start({
      hosts: [],
      command: mappings.length === 0 ? ['sleep', 'infinity'] : forward,
      env: {},
      user: IMAGE.user,
      volumes: [
        ...volumes,
        `${repoPath('dist')}:/opt/port-mapping:ro`,
        `${repoPath('package.json')}:/opt/package.json:ro`
      ]
    })
  }

  /** Returns the end of each container's output, for the report of a failed test. */
  logs(): string {
    return this.#containers
      .map(({ ip, output, spec }) => `---- ${spec.hosts[0] ?? 'client'} (${ip})\n${output.slice(-2_000)}`)
      .join('\n')
  }

  async close(): Promise<void> {
    await Promise.all(this.#containers.map((container) => container.stop('SIGKILL')))
    this.#bridge.kill('SIGKILL')
    this.#dir.remove()
  }
}
