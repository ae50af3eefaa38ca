// Collects the licenses of the packages in a bundle.

import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

import { repoPath } from '../paths.ts'

/** Returns the name, version and license text of each package that `inputs` belong to. */
export function licences(inputs: readonly string[]): string {
  const dirs = new Set(inputs.flatMap((input) => /^.*node_modules\/(@[^/]+\/)?[^/]+/.exec(input)?.[0] ?? []))
  return [...dirs]
    .sort()
    .map((dir) => {
      const read = (file: string) => readFileSync(join(repoPath(dir), file), 'utf8')
      const { name, version, license = '' } = JSON.parse(read('package.json')) as Record<string, string>
      const files = readdirSync(repoPath(dir)).filter((file) => /^(licen[cs]e|notice)/i.test(file))
      return [`==== ${name!} ${version!} ${license}`, ...files.map(read)].join('\n\n')
    })
    .join('\n')
}
