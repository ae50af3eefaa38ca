// Starts an empty bucket for a test: a directory, or an S3 server on the loopback interface with dummy credentials.
// .ci/with-object-servers installs the servers.

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, openSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'

import { PortReservations } from '../../src/lib/os/port-reservations.ts'
import { until } from './ledger.ts'
import { makeTempDir, repoPath } from './paths.ts'

export type ObjectServerKind = 'directory' | 'minio' | 'seaweedfs'

export interface ObjectServer {
  readonly url: string
  readonly endpoint: string
  /** The environment that a broker needs. */
  readonly env: Readonly<Record<string, string>>
  readonly brokerConfig: Readonly<Record<string, string>>
  close(): Promise<void>
}

export const DUMMY_AWS_ENV = {
  AWS_ACCESS_KEY_ID: 'dummy-key-id',
  AWS_SECRET_ACCESS_KEY: 'dummy-secret-for-tests',
  AWS_SESSION_TOKEN: '',
  AWS_PROFILE: '',
  AWS_REGION: 'us-east-1',
  AWS_EC2_METADATA_DISABLED: 'true'
}

const SERVER_ENV = {
  ...DUMMY_AWS_ENV,
  PATH: `${repoPath('.cache/object-servers/bin')}:${process.env['PATH']}`,
  MINIO_ROOT_USER: DUMMY_AWS_ENV.AWS_ACCESS_KEY_ID,
  MINIO_ROOT_PASSWORD: DUMMY_AWS_ENV.AWS_SECRET_ACCESS_KEY,
  MINIO_UPDATE: 'off',
  MINIO_BROWSER: 'off',
  MINIO_CALLHOME_ENABLE: 'off'
}
const BUCKET = 'weir-tests'

export async function startObjectServer(kind: ObjectServerKind): Promise<ObjectServer> {
  const dir = makeTempDir(kind)
  if (kind === 'directory') return serverAt(pathToFileURL(dir.path).href, '', () => Promise.resolve(dir.remove()))
  const ports = new PortReservations()
  const port = await ports.reserve()
  const [program, ...args] = await commandOf(kind, port, ports)
  const logPath = join(dir.path, 'server.log')
  const log = openSync(logPath, 'w')
  const env = { ...SERVER_ENV, HOME: dir.path, TMPDIR: dir.path }
  const child = spawn(program!, args, { cwd: dir.path, env, stdio: ['ignore', log, log] })
  closeSync(log)
  const closed = new Promise((resolve) => child.once('close', resolve))
  const kill = () => child.kill('SIGKILL')
  process.once('exit', kill)
  const server = serverAt(`s3://${BUCKET}/some/prefix`, `http://127.0.0.1:${port}`, async () => {
    process.off('exit', kill)
    kill()
    await Promise.all([closed, ports.release()])
    dir.remove()
  })
  try {
    await once(child, 'spawn')
    await createBucket(server.endpoint)
    return server
  } catch (cause) {
    const output = readFileSync(logPath, 'utf8').slice(-2_000)
    await server.close()
    throw new Error(`${program} did not start: ${String(cause)}\n${output}`, { cause })
  }
}

function serverAt(url: string, endpoint: string, close: () => Promise<void>): ObjectServer {
  const brokerConfig = { 'remote.storage.url': url, 'remote.storage.endpoint': endpoint }
  return { url, endpoint, env: DUMMY_AWS_ENV, brokerConfig, close }
}

async function commandOf(kind: ObjectServerKind, port: number, ports: PortReservations): Promise<string[]> {
  if (kind === 'minio') return ['minio', 'server', '--address', `127.0.0.1:${port}`, 'data']
  const others = ['master', 'volume', 'filer'].flatMap((name) => [`${name}.port`, `${name}.port.grpc`])
  return [
    ...'weed server -dir=. -ip=127.0.0.1 -ip.bind=127.0.0.1 -master.telemetry=false'.split(' '),
    ...'-master.volumeSizeLimitMB=64 -volume.max=100 -filer.localSocket=filer.sock -s3.localSocket=s3.sock'.split(' '),
    ...`-s3 -s3.port=${port} -s3.port.iceberg=0`.split(' '),
    ...(await Promise.all([...others, 's3.port.grpc'].map(async (name) => `-${name}=${await ports.reserve()}`)))
  ]
}

/** Resolves when the bucket accepts objects. */
async function createBucket(endpoint: string): Promise<void> {
  process.env['AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED'] = 'true'
  const { S3 } = await import('@aws-sdk/client-s3')
  const { AWS_ACCESS_KEY_ID: accessKeyId, AWS_SECRET_ACCESS_KEY: secretAccessKey, AWS_REGION: region } = DUMMY_AWS_ENV
  const client = new S3({ endpoint, region, forcePathStyle: true, credentials: { accessKeyId, secretAccessKey } })
  const steps = [
    () => client.createBucket({ Bucket: BUCKET }),
    () => client.putObject({ Bucket: BUCKET, Key: 'ready', Body: Buffer.alloc(4096) })
  ]
  try {
    for (const step of steps) await until(() => step().then(() => undefined, String), 90_000)
  } finally {
    client.destroy()
  }
}
