// Installs the compared clients into .cache/node-clients.

import { copyFileSync, readFileSync, realpathSync } from 'node:fs'
import { join } from 'node:path'

import { repoPath } from '../../../../support/paths.ts'
import { run } from '../../../../system/interop/external-program.ts'
import { installOnce } from '../../../../system/interop/installed.ts'

const FOLDER = 'test/tools/bench/peers/node-clients/packages'
const PACKAGE_FILES = ['package-lock.json', 'package.json']
const BUILD_SCRIPT = `${FOLDER}/build-confluent.sh`
const STEP = { timeoutMs: 1_200_000 }

/** Returns the pinned version of another client, or undefined for Weir's SDK. */
export function versionOfClient(installation: string, client: string): string | undefined {
  const text = readFileSync(join(installation, 'package.json'), 'utf8')
  return (JSON.parse(text) as { readonly dependencies: Readonly<Record<string, string>> }).dependencies[client]
}

/** Returns the installation directory. Throws if a client cannot be installed. */
export async function installClients(): Promise<string> {
  const installed = await installOnce({
    kind: 'node-clients',
    inputs: [...PACKAGE_FILES.map((name) => `${FOLDER}/${name}`), BUILD_SCRIPT],
    fill: async (link) => {
      process.stderr.write('installing the clients and compiling librdkafka, which takes a few minutes\n')
      // npm rejects a prefix path that contains a symbolic link.
      const directory = realpathSync(link)
      for (const name of PACKAGE_FILES) copyFileSync(repoPath(FOLDER, name), join(directory, name))
      const result = await run(
        'npm',
        ['ci', '--prefix', directory, '--ignore-scripts', '--no-audit', '--no-fund'],
        STEP
      )
      if (result.code !== 0) return result
      const confluent = join(directory, 'node_modules/@confluentinc/kafka-javascript')
      return run('sh', [repoPath(BUILD_SCRIPT), confluent, join(realpathSync(process.execPath), '../..')], STEP)
    }
  })
  if ('missing' in installed) {
    throw new Error(`${installed.missing}\nThe clients need Linux, the npm registry, make, g++ and python3.`)
  }
  return installed.directory
}
