// Installs Java libraries into .cache with Maven.

import { repoPath } from '../support/paths.ts'
import { installOnce } from './installed.ts'
import { run, versionOf } from './external-program.ts'

/** What Kafka Streams and Kafka Connect need. */
export const APPS_POM = 'test/interop/clients/java-apps/pom.xml'

const JAVA_MIN = 17
const INSTALL_MS = 300_000

export type Found = { readonly classpath: string } | { readonly missing: string }

/** Why Java programs cannot run here, if so. */
export function javaMissing(): string | undefined {
  const java = versionOf('java', '-version')
  if (java === undefined) return `no java on the PATH (${JAVA_MIN} or newer is needed)`
  const major = Number(/version "(\d+)/.exec(java)?.[1] ?? 0)
  return major < JAVA_MIN ? `Java ${major} is too old, ${JAVA_MIN} or newer is needed` : undefined
}

/** The class path of what the POM at `pom` (from the root of the repository) lists, or why there is none. */
export async function findJars(pom: string): Promise<Found> {
  const noJava = javaMissing()
  if (noJava !== undefined) return { missing: noJava }
  if (versionOf('mvn', '--version') === undefined) return { missing: 'no mvn on the PATH: install Maven' }
  const installed = await installOnce({
    kind: 'jars',
    inputs: [pom],
    fill: (directory) =>
      run(
        'mvn',
        [
          '--quiet',
          '--batch-mode',
          '-Dstyle.color=never',
          '--file',
          repoPath(pom),
          'dependency:copy-dependencies',
          '-DincludeScope=runtime',
          `-DoutputDirectory=${directory}`
        ],
        { timeoutMs: INSTALL_MS }
      )
  })
  return 'missing' in installed ? installed : { classpath: `${installed.directory}/*` }
}
