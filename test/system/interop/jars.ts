// Installs Java libraries into .cache with Maven.

import { delimiter } from 'node:path'

import { repoPath } from '../../support/paths.ts'
import { installOnce } from './installed.ts'
import { run, versionOf } from './external-program.ts'

/** The POM that lists the dependencies of Kafka Streams and Kafka Connect. */
export const APPS_POM = 'test/system/interop/clients/java-apps/pom.xml'

const JAVA_MIN = 25
const COMPILE_MS = 120_000
const INSTALL_MS = 300_000

export type ClasspathLookup = { readonly classpath: string } | { readonly missing: string }

/** Returns the reason why Java programs cannot run on this machine, or undefined if they can. */
export function javaMissing(): string | undefined {
  const java = versionOf('java', '-version')
  if (java === undefined) return `java not found on the PATH: install Java ${JAVA_MIN} or newer`
  const major = Number(/version "(\d+)/.exec(java)?.[1] ?? 0)
  return major < JAVA_MIN ? `Java ${major} is too old: install Java ${JAVA_MIN} or newer` : undefined
}

/**
 * Returns the class path for a POM's dependencies, or the reason why they are unavailable. `pom` is relative to the
 * repository root.
 */
export async function findJars(pom: string): Promise<ClasspathLookup> {
  const noJava = javaMissing()
  if (noJava !== undefined) return { missing: noJava }
  if (versionOf('mvn', '--version') === undefined) return { missing: 'mvn not found on the PATH: install Maven' }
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

/** Like `findJars`, but also compiles the Java file `source` and adds it to the class path. */
export async function compileJava(pom: string, source: string): Promise<ClasspathLookup> {
  const jars = await findJars(pom)
  if ('missing' in jars) return jars
  const compiled = await installOnce({
    kind: 'java',
    inputs: [pom, source],
    fill: (directory) =>
      run('javac', ['-cp', jars.classpath, '-d', directory, repoPath(source)], { timeoutMs: COMPILE_MS })
  })
  return 'missing' in compiled ? compiled : { classpath: [jars.classpath, compiled.directory].join(delimiter) }
}

export const findWordCount = () => compileJava(APPS_POM, 'test/system/interop/clients/java-apps/WordCount.java')
