// Installs the jars that a benchmark needs.

import { findJars } from '../../../../system/interop/jars.ts'

export const KAFKA_POM = 'test/tools/bench/peers/kafka/pom.xml'

export async function classpathOf(pom: string): Promise<string> {
  const found = await findJars(pom)
  if ('missing' in found) throw new Error(`cannot install ${pom}: ${found.missing}`)
  return found.classpath
}
